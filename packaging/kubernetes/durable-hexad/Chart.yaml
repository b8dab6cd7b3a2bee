apiVersion: v2
name: durable-hexad
description: A durable server for Redis clients, on one pod or on three behind one Service
type: application
version: 0.8.0
appVersion: "0.8.0"
keywords: [redis, valkey]
