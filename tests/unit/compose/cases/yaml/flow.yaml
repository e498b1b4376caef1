# warned: services.a.environment passes on variables that are not set: B.
# The whole file in flow style, as JSON.
{"services": {"a": {"image": "nginx", "environment": {"A": "1", "B": null}, "ports": [{"target": 80, "published": 8080}]}}}
