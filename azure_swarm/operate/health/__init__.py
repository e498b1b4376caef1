"""Looks at a running stack, and says what is wrong with it. Changes nothing.

Open doctor.py first: its `CHECKS` lists every check of `doctor`. inspection.py
asks the hosts and returns an `Observation` (observations.py), which the checks judge
without any I/O. status.py makes the tables of `status`, spreading.py its hint
about empty workers, jobs.py tells the runs of scheduled jobs, endpoints.py probes
published addresses, site_probes.py the sites, and local_machine.py checks the machine
that runs the sandbox.
"""
