apiVersion: v2
name: stock
version: 1.0.0
