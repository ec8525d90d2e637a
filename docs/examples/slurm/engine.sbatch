#!/bin/sh
#SBATCH --job-name=engine
# One replica. Add what your cluster needs, such as "--gpus=1" and "--partition".
export DYN_FPM_WORKER_ID="$SLURM_JOB_ID"
export DYN_FORWARDPASS_METRIC_PORT=$((20000 + SLURM_JOB_ID % 5000)) # as in endpoints.sh
exec vllm serve "$MODEL" --port $((25000 + SLURM_JOB_ID % 5000)) \
    --scheduler-cls dynamo.vllm.instrumented_scheduler.InstrumentedScheduler
