apiVersion: v2
name: cordum
description: The Cordum control plane, with a single NATS and a single Redis or with external ones
version: 0.9.7
appVersion: v0.9.7
