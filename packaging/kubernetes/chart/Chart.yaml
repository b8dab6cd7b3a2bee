apiVersion: v2
name: hexad
description: A Redis Cluster, or a single shard that looks like one server, with durable shards as an option
type: application
version: 0.8.0
appVersion: "0.8.0"
keywords: [redis, cluster]
