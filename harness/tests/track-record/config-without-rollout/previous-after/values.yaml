banner: closed
