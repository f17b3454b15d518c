apiVersion: v2
name: ringfort
description: A distributed object store with the S3 and Swift APIs
version: 0.12.0
appVersion: 0.12.0
