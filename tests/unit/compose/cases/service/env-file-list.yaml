# warned: LEADING keeps the whitespace around it, since docker stack deploy takes each line literally.
# warned: QUOTED keeps its quotes, since docker stack deploy takes each line literally.
# warned: DOLLAR keeps its variables unexpanded, since docker stack deploy takes each line literally. Write the full value, or remove 'version' from the compose file, which changes how every line is read.
# A list of environment files; the last one takes precedence.
services:
  a: {image: nginx, env_file: [../files/two.env, ../files/one.env]}
