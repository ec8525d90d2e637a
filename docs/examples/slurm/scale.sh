#!/bin/sh
# Submits or cancels jobs until there are $DYNAPLAN_DECODE. It may run again for the same decision.
set -eu
list() { squeue --me --name=engine --noheader --format=%A --sort=-i --states="$1"; }
waiting=$(list pending,configuring)
running=$(list running)
count=$(echo "$waiting $running" | wc -w)

while [ "$count" -lt "$DYNAPLAN_DECODE" ]; do
    sbatch engine.sbatch
    count=$((count + 1))
done

# Jobs that wait go first, then the least busy workers, whose IDs are their jobs' IDs, then the newest.
left=$(printf '%s\n' "$waiting" "$running")
for job in $waiting $DYNAPLAN_REMOVE_DECODE_WORKERS $running; do
    [ "$count" -gt "$DYNAPLAN_DECODE" ] || break
    echo "$left" | grep -qxF "$job" || continue
    scancel "$job"
    left=$(echo "$left" | grep -vxF "$job" || :)
    count=$((count - 1))
done
