apiVersion: v2
name: ringfort
description: A distributed object store with the S3 and Swift APIs
version: 1.1.0
appVersion: 1.1.0
