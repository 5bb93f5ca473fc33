# WordPress and MariaDB, in an ordinary Compose file. With --replicate it survives the loss of any machine:
#
#   cd examples/blog
#   echo DB_PASSWORD=$(openssl rand -hex 16) >.env
#   synod compose up -d --replicate
#
# With access control, add --group /TEAM/blog before `up`.
# It then answers at port 8000 of every node, and of the floating address.
services:
  web:
    image: wordpress:6
    restart: always
    depends_on: [db]
    ports: ["8000:80"]
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: blog
      WORDPRESS_DB_USER: blog
      WORDPRESS_DB_PASSWORD: ${DB_PASSWORD:?}
    volumes:
      - wordpress:/var/www/html  # with its plugins and themes
      - ./uploads:/var/www/html/wp-content/uploads
  db:
    image: mariadb:10.11
    restart: always
    environment:
      MARIADB_DATABASE: blog
      MARIADB_USER: blog
      MARIADB_PASSWORD: ${DB_PASSWORD:?}
      MARIADB_RANDOM_ROOT_PASSWORD: "1"
    volumes:
      - database:/var/lib/mysql
volumes:
  wordpress:
  database:
