# A job that runs at 03:00 Berlin time every day.
#
#   synod job apply examples/cron-job.yaml
#   synod job run shop.report           # run it now, too
id: shop.report
description: Nightly report
run:
  cmd: echo "report for $(date +%F)"
  cpus: 0.1
  mem: 32
  restart: {policy: ON_FAILURE, activeDeadlineSeconds: 600}     # retry for ten minutes
schedules:
  - id: nightly
    cron: "0 3 * * *"
    timezone: Europe/Berlin
    concurrencyPolicy: FORBID       # skip a start while the last run is still active
