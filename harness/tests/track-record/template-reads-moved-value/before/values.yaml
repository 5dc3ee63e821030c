monitoring: {enabled: true, team: platform}
