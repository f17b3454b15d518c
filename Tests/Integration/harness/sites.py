"""Two stores with a site link."""

import boto3
import botocore.exceptions

from harness.remotes import ONCE, client
from harness.ringfort import ringfort


def link(site, other, *options, ports=None, hosts=("127.0.0.1", "127.0.0.1"), check=True):
    """Links two nodes. `ports` and `hosts` are those at which `other` and `site` are reached."""
    there, here = ports or (other.port, site.port)
    path = site.data.parent / "site-token"
    path.write_text(ringfort("site", "token", "--data", other.data).stdout)
    urls = (f"http://{hosts[0]}:{there}", "--own-url", f"http://{hosts[1]}:{here}")
    return ringfort(
        "site", "link", *urls, "--token-file", path, *options, "--data", site.data, check=check, timeout=120
    )


def owners_client(service, site):
    """A boto3 client of the administrator."""
    facts = site.credentials()
    keys = {"aws_access_key_id": facts["AWS_ACCESS_KEY_ID"], "aws_secret_access_key": facts["AWS_SECRET_ACCESS_KEY"]}
    return boto3.client(
        service, endpoint_url=f"http://127.0.0.1:{site.port}", region_name="us-east-1", config=ONCE, **keys
    )


def key_client(site, key):
    """An S3 client with a key that IAM's CreateAccessKey has returned."""
    return client(site.port, key["AccessKeyId"], key["SecretAccessKey"])


def error_of(request, **parameters):
    """The code with which a request fails, or None."""
    try:
        request(**parameters)
    except botocore.exceptions.ClientError as error:
        return error.response["Error"]["Code"]
    return None


def is_known(s3):
    """Whether the site accepts the client's key, whatever that may do."""
    return error_of(s3.list_buckets) != "InvalidAccessKeyId"
