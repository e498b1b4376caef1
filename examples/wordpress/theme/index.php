<!doctype html>
<title><?php bloginfo('name') ?></title>
<h1>Release 1</h1>
<p><?= esc_html(getenv('BANNER')) ?></p>
<?php
while (have_posts()) {
    the_post();
    the_title('<h2>', "</h2>\n");
    the_content();
}
