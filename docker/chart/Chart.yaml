apiVersion: v2
name: cartwheel
description: A key-value server and cache that speaks the Redis protocol, and works like Amazon's Dynamo
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.25.0-0"
keywords: [redis, cache, database]
