banner: open
