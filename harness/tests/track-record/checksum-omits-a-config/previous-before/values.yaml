banner: open
footer: summer
