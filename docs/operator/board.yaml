# Written in the old version, so that the conversion webhook is called.
apiVersion: example.com/v1beta1
kind: Board
metadata:
  name: news
spec:
  size: 2
