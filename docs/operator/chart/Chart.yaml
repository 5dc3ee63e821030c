apiVersion: v2
name: board-operator
version: 1.0.0
