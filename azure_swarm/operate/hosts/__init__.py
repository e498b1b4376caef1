"""Stops, starts and restarts the hosts of a stack.

Open power.py first: it has `sleep` and `wake`, and uses recovery.py to bring
the swarm back. restarts.py has `reboot` and `restart`, and job_runs.py the
latter for scheduled jobs. host_script.py runs on the hosts, and reports to `doctor`
and `audit`.
"""
