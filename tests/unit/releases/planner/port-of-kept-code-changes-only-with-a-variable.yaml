# An image does not show its port. So older code keeps its port, unless a value gains the new number.
history:
  - up: {web: {code: v1, port: 80}, api: {code: api1, port: 80}}
command: up --keep-images
checkout:
  web: {code: v2, port: 8080}
  api: {code: api2, port: 8080, env: {PORT: 8080}}
expect:
  web: {state: kept, image: v1, port: 80, reasons: [PORT_KEPT]}
  api: {state: kept, image: api1}
