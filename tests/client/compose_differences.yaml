# Where this package reads files differently from Compose, and why. `lines` are regular expressions for the lines that
# compose_runs.py makes: `ours -> Compose's`. The test fails as long as there are lines that explain nothing.

- reason: A swarm cannot run this.
  lines:
    - 'only we refuse: .*(provider|volumes_from|pre_start) is refused'
    - 'only we refuse: .*count must be a number, since a swarm cannot assign all devices of a node'
    - 'only we refuse: .*must be a number of CPUs with at most nine decimals'
    - 'only we refuse: .*file conflicts with driver'
- reason: The default of a variable may span lines.
  lines:
    - '\.env \d+: only Compose refuses: .*Invalid template: '
- reason: Compose refuses a limit that `deploy.resources.limits` does not repeat.
  lines:
    - "only Compose refuses: .*can't set distinct values on"
- reason: Of two `tmpfs` at one path, we take the last.
  lines:
    - 'only Compose refuses: .*already mounted as services.*tmpfs'
- reason: Two entries for one target are refused. Compose keeps the last of them without a word.
  lines:
    - 'only we refuse: .*(configs|volumes)\[1\] must have a unique target'
- reason: One port in two modes is one port. Compose publishes it twice, which a swarm refuses.
  lines:
    - 'we refuse what Compose prints: .*ports must publish each port once'
- reason: Compose accepts a list as the value of a variable if there is another file.
  lines:
    - 'only we refuse: .*environment.FOO must be a string or a number; got a list'
- reason: An inclusion must name a file.
  lines:
    - 'only we refuse: .*include\[0\].path must name a file'
- reason: A swarm starts no jobs by schedule, so we do not check them. A notice says so.
  lines:
    - 'only Compose refuses: .*\b(job|jobs)\b'
- reason: These have no effect on a swarm, so we do not check them. A notice says so.
  lines:
    - 'only Compose refuses: .*(undefined model|build.ssh|develop|label file|network_mode|post_start|cgroupns_mode|umask|alias)'
    - 'Labels.*_from_label_file|Labels.LABEL.WITH'
- reason: Links have no effect on a swarm, not even on the order in which services start.
  lines:
    - "depends_on.*: None -> {'db': "
    - 'only Compose refuses: service "test" depends on undefined service "service[12]'
- reason: To us, a value of null is an absent one.
  lines:
    - 'only Compose refuses: (.*: )?[\w.]+ must be a (mapping|array|integer or string)$'
- reason: Compose doubles dollar signs in names, too.
  lines:
    - 'Labels.\$+SET'
- reason: Compose takes a network or a label whose name begins with `x-` for an extension field.
  lines:
    - 'refers to undefined network #extensions'
- reason: Compose does not print the extension fields of a volume.
  lines:
    - 'ClusterVolumeSpec.group: fast -> '
- reason: Compose does not print a limit of 0.
  lines:
    - 'we refuse what Compose prints: .*ulimits..* must have the key (soft|hard)'
- reason: As with `docker stack deploy`, a secret may come from a driver.
  lines:
    - 'only Compose refuses: .*must declare either `file` or `environment`'
- reason: As with `docker stack deploy`, processors may be a fraction. As in `mem_limit`, memory may be a number.
  lines:
    - 'only Compose refuses: .*parsing "1/4"'
    - 'only Compose refuses: .*resources.\w+.memory must be a string'
- reason: As with `docker stack deploy`, a host without an address is left out. A notice says so.
  lines:
    - 'only Compose refuses: .*(missing IP: lonely|extra_hosts.none must be a string)'
- reason: Compose refuses backquotes in a command, and cuts it at `|`, `;` and other operators of a shell.
  lines:
    - "only Compose refuses: .*'services.traefik..command' invalid command line string"
- reason: Without capabilities, we ask for a GPU. Devices with ids need no count.
  lines:
    - "only Compose refuses: .*missing property 'capabilities'"
    - 'only Compose refuses: .*"count" and "device_ids" attributes are exclusive'
- reason: As with `docker stack deploy`, the mode of a file may have a fraction, which is cut.
  lines:
    - 'only Compose refuses: .*unexpected value type float64 for mode'
- reason: Without a condition, a service waits until the other one has started.
  lines:
    - "only Compose refuses: .*depends_on.foo missing property 'condition'"
