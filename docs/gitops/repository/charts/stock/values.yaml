apples: 10
cherries: 10
pears: 10
plums: 10
