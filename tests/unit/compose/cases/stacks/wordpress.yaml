# warned: services.wordpress.links has no effect: only the name of a service resolves; for another name, give that service aliases under its networks.
# A web site written for a single host, deployed to a swarm.
version: '3'
services:
  db:
    image: mariadb:11
    restart: always
    environment: {MARIADB_RANDOM_ROOT_PASSWORD: '1', MARIADB_DATABASE: wp, MARIADB_USER: wp, MARIADB_PASSWORD: "p@ss:w$$rd"}
    volumes: [db:/var/lib/mysql]
  wordpress:
    image: wordpress:6-php8.3-apache
    container_name: wordpress
    restart: unless-stopped
    depends_on: [db]
    links: [db]
    ports: [8080:80]
    env_file: ../files/monitoring/stack.env
    environment:
      WORDPRESS_DB_HOST: db:3306
      WORDPRESS_CONFIG_EXTRA: |
        define('WP_HOME', 'https://example.com');
        if ($$_SERVER['HTTP_X_FORWARDED_PROTO'] === 'https') { $$_SERVER['HTTPS'] = 'on'; }
    volumes: ["wp:/var/www/html", "./uploads.ini:/usr/local/etc/php/conf.d/uploads.ini:ro"]
volumes: {db: , wp: {}}
