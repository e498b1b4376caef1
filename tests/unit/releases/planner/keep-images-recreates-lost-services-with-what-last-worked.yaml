# A lost service gets the last image that it ran successfully, even in an update that failed. The
# variables of a failed service may be the cause, so its working values return.
history:
  - up: {web: {code: v1, env: {MODE: safe}}, worker: v1}
  - up: {web: {code: v2, env: {MODE: typo}}, worker: v2}
    failed: [web]
  - lost: [web, worker]
command: up --keep-images
checkout: {web: {code: v2, env: {MODE: typo}}, worker: {code: v2, env: {LOG: debug}}}
expect:
  web: {state: kept, image: v1, env: {MODE: safe}, reasons: [WORKING_VALUES variable MODE]}
  worker: {state: kept, image: v2}
