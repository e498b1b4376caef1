# If the rollback has also restored a variable, the user must lift it first.
history:
  - up: {web: {code: "app:main@good", env: {MODE: safe}}}
  - up: {web: {code: "app:main@bad", env: {MODE: typo}}}
  - rollback: 1
command: up --pull
checkout: {web: {code: "app:main", env: {MODE: typo}}}
registry: {"app:main": fixed}
expect:
  web: {state: rolled back, image: "app:main@good", env: {MODE: safe}, reasons: [ROLLBACK_CONTINUES]}
