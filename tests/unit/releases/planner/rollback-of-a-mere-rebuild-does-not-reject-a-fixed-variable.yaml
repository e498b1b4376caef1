# The bad variable of `web` has only rebuilt `worker`, whose build context has the compose file.
# The update was killed, so that variable is not on record.
# Both keep the restored image of the same code, but `web` gets its corrected variable.
history:
  - up: {web: {code: v1, untracked: first-file}, worker: {code: v1, untracked: first-file}}
  - up:
      web: {code: v1, untracked: second-file, env: {MODE: broken}}
      worker: {code: v1, untracked: second-file}
    failed: [web]
    killed: true
  - rollback: 1
checkout:
  web: {code: v1, untracked: third-file, env: {MODE: fixed}}
  worker: {code: v1, untracked: third-file}
expect:
  web: {state: rolled back, image: v1first-file, reasons: [ROLLBACK_CONTINUES]}
  worker: {state: rolled back, image: v1first-file, reasons: [ROLLBACK_CONTINUES]}
