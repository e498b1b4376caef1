"""Stops, starts and restarts the hosts of a stack.

Open power.py first: it has `make sleep` and `make wake`, and uses recovery.py to bring
the swarm back. restarts.py has `make reboot` and `make restart`, and job_runs.py the
latter for scheduled jobs. host_script.py runs on the hosts, and reports to `make doctor`
and `make audit`.
"""
