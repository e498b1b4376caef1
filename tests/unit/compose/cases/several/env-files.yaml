# with: env-files.with.yaml
# warned: LEADING keeps the whitespace around it, since docker stack deploy takes each line literally.
# warned: QUOTED keeps its quotes, since docker stack deploy takes each line literally.
# warned: DOLLAR keeps its variables unexpanded, since docker stack deploy takes each line literally. Write the full value, or remove 'version' from the compose file, which changes how every line is read.
# Environment files are read in each file before the files are merged.
services:
  a:
    image: nginx
    env_file: ../files/one.env
    environment: {SHARED: own}
