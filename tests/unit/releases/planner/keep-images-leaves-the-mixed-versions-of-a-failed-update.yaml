# The update may be the repair of a host, so it changes no image. The variables of the checkout are
# deployed with a warning, because they may be the cause of the failure or its fix.
history:
  - up: {web: {code: v1, env: {MODE: safe}}, worker: v1}
  - up: {web: {code: v2, env: {MODE: fast}}, worker: v2}
    failed: [web]
command: up --keep-images
checkout: {web: {code: v2, env: {MODE: fast}}, worker: v2}
expect:
  web: {state: kept, image: v1, reasons: [UNTESTED_VALUES variable MODE]}
  worker: {state: kept, image: v2}
