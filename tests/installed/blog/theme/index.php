<h1>Release 1</h1>
<p><?= getenv('BANNER') ?></p>
<?php
echo wp_count_posts()->publish, " posts\n";
while (have_posts()) {
    the_post();
    the_title('<h2>', "</h2>\n");
}
