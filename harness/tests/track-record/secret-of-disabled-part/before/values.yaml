forum: {enabled: false}
