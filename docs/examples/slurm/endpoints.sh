#!/bin/sh
# Keeps the FPM addresses of the running jobs in endpoints.txt. If Slurm does not answer, the file stays as it is.
while :; do
    if jobs=$(squeue --me --name=engine --states=running --noheader --format='%B %A'); then
        echo "$jobs" | awk 'NF { print $1 ":" 20000 + $2 % 5000; n++ } END { if (!n) print "[]" }' >endpoints.new &&
            mv endpoints.new endpoints.txt
    fi
    sleep 5
done
