# environment: FROM_CALLER=caller EMPTY_IN_FILE=caller
# warned: LEADING keeps the whitespace around it, since docker stack deploy takes each line literally.
# warned: QUOTED keeps its quotes, since docker stack deploy takes each line literally.
# warned: DOLLAR keeps its variables unexpanded, since docker stack deploy takes each line literally. Write the full value, or remove 'version' from the compose file, which changes how every line is read.
# Environment files are read line by line. Later ones override earlier ones, and environment overrides all.
services:
  a:
    image: nginx
    env_file: [../files/one.env, ../files/two.env]
    environment: {OWN: own, SHARED: own}
  b:
    image: nginx
    env_file: ../files/one.env
