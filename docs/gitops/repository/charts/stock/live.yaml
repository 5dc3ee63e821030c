cherries: 20
pears: 20
plums: 20
