# The first steps in this clone, and the targets for its developers. Each one first installs what it needs, which takes
# milliseconds if nothing is missing. `./azure-swarm` runs every command.
#   STACK=dev|test|prod   the environment; any other with a Pulumi.<stack>.yaml works too
#   CLOUD=sandbox|azure   where it runs
STACK ?= dev
CLOUD ?= sandbox
# For tests, as the commands set them for themselves.
export PULUMI_PARALLEL ?= 64
ifeq ($(CLOUD)$(DOCKER_CONTEXT),sandbox)
export DOCKER_HOST ?= unix:///var/run/docker.sock
endif
# `make up page` is meant in this order, also with -j. Only the suites of tests run in parallel.
ifeq ($(filter test-smoke test-suites,$(MAKECMDGOALS)),)
.NOTPARALLEL:
endif

# $(call typed,YES) is the variable's value if it is on the command line. In the environment it may mean something else.
typed = $(if $(filter command,$(origin $(1))),$($(1)))

# To ignore a variable such as KEEP_IMAGES=1 would deploy something that nobody meant.
others := $(strip $(foreach name,$(filter-out STACK CLOUD,$(.VARIABLES)),$(if $(filter command,$(origin $(name))),$(name))))
$(if $(and $(others),$(filter up page down,$(MAKECMDGOALS))),$(error The variables must be STACK or CLOUD; got $(others). ./azure-swarm --help lists the commands and their options))
$(if $(filter-out sandbox azure,$(or $(CLOUD),none)),$(error CLOUD must be one of sandbox, azure; got '$(CLOUD)'))
$(if $(and $(filter azure,$(CLOUD)),$(SANDBOX_PULUMI)),$(error This shell works on the sandbox: leave it with 'exit' before you use CLOUD=azure))

# $(call flag,JSON,--json) is --json if JSON is on.
flag = $(if $(filter-out 0 no No NO false False FALSE,$($(1))),$(2))

python := .venv/bin/python
packages := __main__.py azure_swarm tools plugin

setup_sandbox := tools/setup/run
setup_azure := tools/setup/run venv toolchain docker
# A language host that we built uses the first Python on PATH. The official one finds .venv itself.
run_azure := env PULUMI_OPTION_SUPPRESS_OUTPUTS=true VIRTUAL_ENV="$(CURDIR)/.venv" \
	PATH="$(CURDIR)/.venv/bin:$$(tools/setup/toolchain --print):$$PATH"

.DEFAULT_GOAL := help
.PHONY: up page down help setup goldens check unit test test-smoke smoke test-ci test-long test-all test-edits test-suites \
	test-release test-kernel test-boot test-day-two test-engines test-disasters fuzz simulate bench mutants lock audit-deps

command = ./azure-swarm $@ --stack='$(STACK)' --cloud=$(CLOUD)

##@ Start
help: ## Show this help
	@echo "make TARGET [STACK=dev|test|prod] [CLOUD=sandbox|azure]; the defaults are STACK=dev CLOUD=sandbox"
	@echo "./azure-swarm --help lists the commands that operate an environment."
	@awk '/^##@ / { print "\n" substr($$0, 5) ":" } \
		/^[a-z-]+:.*## / { name = $$1; sub(/:/, "", name); sub(/.*## /, ""); printf "  %-15s%s\n", name, $$0 }' Makefile

setup: ## Install missing prerequisites on this machine, without deploying
	@$(setup_$(CLOUD))

# In a new clone, install the Python packages at the same time as the rest, and not before it.
up: $(if $(wildcard .venv),,setup) ## Deploy the sample shop, and print its URL
	@$(command)

page: ## Show the dashboard in a browser
	@$(command)

down: ## Remove the environment
	@$(command)

smoke: setup ## Take a small environment from `up` to `down` under load; on Azure it asks before it spends money
	@$(if $(filter azure,$(CLOUD)),$(run_azure)) $(python) -m tests.smoke --stack '$(STACK)' --cloud $(CLOUD)

##@ For developers of azure-swarm
goldens: ## Rewrite the golden records and templates
	@tools/setup/run venv
	@$(python) -m tests.goldens

check: unit ## Run the linter, the formatter, the type checker and the unit tests
	@$(python) -m ruff check .
	@$(python) -m ruff format --check .
	@$(python) -m mypy --strict $(packages)
	@.venv/bin/lint-imports >.venv/imports || { cat .venv/imports; exit 1; }

unit: ## Run the unit tests
	@tools/setup/run venv
	@env -u MAKEFLAGS $(python) -m pytest -q -p tests.progress -m '$(or $(marked),not long)' -n auto --dist worksteal \
		$(wildcard tests/unit examples/*/test_*.py)

test: setup ## Run `check` without its slow tests, and deploy, change and destroy an environment on your machine
	@$(MAKE) --no-print-directory -j 2 check test-smoke \
		$(if $(filter test-ci test-all,$(MAKECMDGOALS)),all_steps=1,marked='not long and not slow')

test-smoke:
	@env -u MAKEFLAGS $(python) -m tests.smoke $(if $(all_steps),,--short)

test-ci: test ## Run `check`, `smoke` and the other suites, without the long tests (30 to 50 minutes on two cores)
	@$(MAKE) --no-print-directory -j 2 test-edits test-suites marked='not long'

test-long: setup ## Run the tests with the mark `long` (several hours)
	@azure_swarm/sandbox/images/build blobs
	@tools/setup/judge registry >/dev/null
	@$(MAKE) --no-print-directory unit marked=long
	@$(MAKE) --no-print-directory -j 2 test-edits test-suites marked=long
	@$(MAKE) --no-print-directory test-kernel
	@$(MAKE) --no-print-directory test-boot

test-release: setup ## Run every suite that CI omits, and resume after an interruption (many hours; LIST=1: only list the results; ONLY=day-two: one suite; AGAIN=1: repeat passed cases)
	@env -u MAKEFLAGS -u ONLY -u LIST -u AGAIN $(python) -m tests.release $(addprefix --suite=,$(call typed,ONLY)) \
		$(call flag,LIST,--list) $(if $(call typed,AGAIN),$(call flag,AGAIN,--again))

test-all: test-ci test-long ## Run `test-ci` and `test-long`

# In processes of their own: updates that it kills leave Pulumi's tasks behind, which has crashed Python in later tests.
# MAKEFLAGS would tell each `make` of a test about jobs that it cannot share.
# These never wait for a host, so they take what the other suites leave of the two cores.
test-edits:
	@env -u MAKEFLAGS nice -n 4 $(python) -m pytest -p tests.progress -m '$(marked)' -n 2 --dist loadfile tests/upgrade tests/edits tests/simulation tests/team

# These tests wait for a part of their time. A fourth environment would only slow the others down.
test-suites:
	@env -u MAKEFLAGS $(python) -m pytest -p tests.progress -p tests.order -m '$(marked)' -n 3 --dist loadfile --no-loadscope-reorder \
		tests/installed tests/e2e tests/setup tests/languages tests/sandbox tests/recipes tests/apps tests/client tests/azure tests/page

test-kernel: ## Test the sandbox on an ordinary kernel in a virtual machine (4 to 10 minutes)
	@tools/setup/run venv images
	@tests/kernel/run $(python) -m pytest tests/kernel/test_ordinary_kernel.py

test-boot: ## Boot a host of prod in a virtual machine, attach its disk, cut its power and audit it (about 15 minutes)
	@tools/setup/run venv images
	@$(python) -m pytest -x tests/kernel/azure

test-day-two: setup ## Change everything and follow the runbooks under load, and write tests/day_two/README.md (nearly three hours)
	@$(python) -m pytest tests/day_two

test-engines: setup ## Run the contract suite and a part of day two on Docker 20.10, 26, 28 and 29 (ENGINE=28.5.2: on one)
	@set -e; for ENGINE in $${ENGINE:-20.10 26.1 28.5.2 29.8.1}; do \
		export ENGINE; $(python) -m tests.engines; \
		$(python) -m pytest tests/sandbox/test_contract.py tests/sandbox/compose/test_commands.py; \
		$(python) -m pytest -m every_engine tests/day_two; \
	done

test-disasters: setup ## Lose hosts, managers and data under a PostgreSQL that is written to, and write tests/disasters/README.md (about an hour)
	@$(python) -m pytest -x tests/disasters

fuzz: ## Load damaged files, and compare random ones with Docker's client and Compose (SEED=n: repeat a run, CASES=n: how many)
	@tools/setup/run venv
	@seed=$${SEED:-$$(shuf -i 1-999999999 -n 1)}; echo "To repeat this run: make fuzz SEED=$$seed$${CASES:+ CASES=$$CASES}"; \
	COMPOSE_RANDOM_SEED=$$seed COMPOSE_RANDOM_CASES=$${CASES:-2000} $(python) -m pytest tests/client/test_random_files.py \
		tests/client/test_damaged_files.py tests/client/test_compose.py::test_every_difference_is_explained

simulate: ## Play outages, edits and killed commands on environments in memory until Ctrl-C (SEED=n: repeat one, CASES=n: how many, ONLY=hosts, data or team)
	@tools/setup/run venv toolchain
	@$(python) -m $(if $(filter team,$(ONLY)),tests.team.simulation,tests.simulation $(if $(ONLY),--only "$$ONLY")) \
		$(if $(SEED),--seed "$$SEED") $(if $(CASES),--count "$$CASES")

bench: setup ## Measure the goals for speed, and write tests/bench/README.md (about 45 minutes; ONLY='one-line cp': only these rows; JSON=1: as JSON)
	@$(python) -m tests.bench $(if $(ONLY),--only $(ONLY)) $(call flag,JSON,--json)

mutants: ## Mutate the planner and count the mutants that its tests kill
	@tools/setup/run venv
	@$(python) -m pip install -q --disable-pip-version-check --no-deps --require-hashes \
		-r tests/mutants-requirements.txt
	@$(python) -m tests.mutants

lock: ## Pin by hash all Python packages that the files requirements.in need (UPGRADE=1: the newest versions)
	@tools/setup/lock $(call flag,UPGRADE,--upgrade)

audit-deps: ## Look for known vulnerabilities in the pinned Python packages and in Pulumi's Go modules
	@tools/setup/run toolchain
	@tools/setup/audit
