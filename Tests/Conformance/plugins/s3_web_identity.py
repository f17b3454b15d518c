"""A pytest plugin that adapts the web identity tests of s3-tests in three ways.

They expect Keycloak on a fixed port, ARNs without an account, and that a provider without client IDs accepts any
audience.
"""

import contextlib
import os

import botocore.client
import botocore.exceptions

ISSUER = os.environ["S3TEST_ISSUER"].removeprefix("http://")
WITHOUT_ACCOUNT, WITH_ACCOUNT = "arn:aws:iam:::", "arn:aws:iam::AUTH_iam:"
send = botocore.client.BaseClient._make_api_call


def adapted(value):
    if not isinstance(value, str):
        return value
    return value.replace("localhost:8080/auth/realms/test", ISSUER).replace(WITHOUT_ACCOUNT, WITH_ACCOUNT)


def call(client, operation, parameters):
    parameters = {name: adapted(value) for name, value in parameters.items()}
    if operation == "CreateOpenIDConnectProvider":
        parameters["ClientIDList"] = ["cloud"]
        # A test that fails leaves its provider behind.
        with contextlib.suppress(botocore.exceptions.ClientError):
            client.delete_open_id_connect_provider(OpenIDConnectProviderArn=f"{WITH_ACCOUNT}oidc-provider/{ISSUER}")
    response = send(client, operation, parameters)
    if operation == "CreateRole":
        response["Role"]["Arn"] = response["Role"]["Arn"].replace(WITH_ACCOUNT, WITHOUT_ACCOUNT)
    return response


botocore.client.BaseClient._make_api_call = call
