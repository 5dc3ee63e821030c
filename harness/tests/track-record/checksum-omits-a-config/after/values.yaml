banner: open
footer: winter
