# warned: services.a.oom_score_adj has no effect: docker stack deploy validates it but ignores it.
# Docker checks oom_score_adj and then drops it.
services:
  a: {image: nginx, oom_score_adj: 500}
