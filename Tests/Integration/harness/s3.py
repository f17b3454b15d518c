"""Clients of the S3 API against a running store."""

import functools
import os

import boto3
import botocore.config
import botocore.exceptions

from harness.client import ClientTestCase


class Bucket:
    """The operations of a boto3 client, all on one bucket."""

    def __init__(self, client, name):
        self.client, self.name = client, name

    def __getattr__(self, operation):
        return functools.partial(getattr(self.client, operation), Bucket=self.name)


def connect(store, access_key=None, secret=None, **configuration):
    """boto3 as it comes, for the user of `credentials` unless said."""
    facts = store.credentials()
    return boto3.client(
        "s3",
        endpoint_url=facts["AWS_ENDPOINT_URL"],
        aws_access_key_id=access_key or facts["AWS_ACCESS_KEY_ID"],
        aws_secret_access_key=secret or facts["AWS_SECRET_ACCESS_KEY"],
        region_name=facts["AWS_DEFAULT_REGION"],
        verify=facts.get("AWS_CA_BUNDLE"),
        config=botocore.config.Config(**configuration),
    )


def environment(store):
    """What a client program finds when `credentials.env` has been read, and none of the machine's own settings for AWS."""
    own = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
    return {**own, **{name: value for name, value in store.credentials().items() if name.startswith("AWS_")}}


class S3TestCase(ClientTestCase):
    """Each test has a bucket, which is its `container` to the Swift API."""

    def connect(self):
        super().connect()
        self.s3 = connect(self.store)
        self.addCleanup(self.s3.close)

    def setUp(self):
        super().setUp()
        self.bucket = Bucket(self.s3, self.name)

    def make_container(self):
        name = self.id().rsplit(".", 1)[1].replace("_", "-")[:63].rstrip("-")
        self.s3.create_bucket(Bucket=name)
        return "/" + name

    def put(self, key, body=b"x", **options):
        return self.bucket.put_object(Key=key, Body=body, **options)

    def get(self, key, **options):
        return self.bucket.get_object(Key=key, **options)["Body"].read()

    def keys(self):
        return [row["Key"] for row in self.bucket.list_objects_v2().get("Contents", [])]

    def assertRefused(self, code, operation, **arguments):
        with self.assertRaises(botocore.exceptions.ClientError, msg=f"not {code}") as caught:
            operation(**arguments)
        self.assertEqual(caught.exception.response["Error"]["Code"], code, arguments)
        return caught.exception.response

    @functools.cached_property
    def other_account(self):
        return self.store.add_account("bob", "k")

    def connect_other(self):
        """The user `bob` of `other_account`."""
        other = connect(self.store, f"{self.other_account}:bob", "k")
        self.addCleanup(other.close)
        return other
