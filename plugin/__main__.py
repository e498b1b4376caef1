"""`pulumi package add` starts the provider by this file, and all else by the script."""

import os
import pathlib
import sys

script = pathlib.Path(__file__).with_name("pulumi-resource-azure-swarm")
os.execv(script, [str(script), *sys.argv[1:]])
