"""How the object commands find their endpoint, check their arguments and complete names. The store uses TLS."""
# run.py: level=test part=s3

import http.client
import json
import re
import ssl
import subprocess
import unittest
import urllib.parse

import boto3
from harness.object_commands import CommandTestCase
from harness.ringfort import BINARY, Store


class OptionTests(CommandTestCase):
    @classmethod
    def start_endpoint(cls):
        cls.store = Store()
        cls.addClassCleanup(cls.store.remove)
        cls.store.arguments.append("--tls")
        return cls.store.start().credentials()

    def setUp(self):
        super().setUp()
        names = ("AWS_ENDPOINT_URL", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_CA_BUNDLE")
        self.endpoint, self.key, self.secret, self.ca_file = map(self.credentials.get, names)

    def assert_connects(self, *options):
        self.assertIn(self.name, self.text("ls", *options))

    def test_variables_and_data_directories(self):
        self.assert_connects()
        del self.variables["AWS_ENDPOINT_URL"]
        self.refused("no S3 endpoint", "ls")
        self.assert_connects("--endpoint", self.endpoint)
        self.refused("without credentials", "ls", "--endpoint", self.endpoint.replace("//", f"//a:{self.secret}@"))
        self.variables["AWS_SECRET_ACCESS_KEY"] = "wrong"
        self.refused("SignatureDoesNotMatch", "ls", "--endpoint", self.endpoint)
        del self.variables["AWS_CA_BUNDLE"]
        self.refused("certificate", "ls", "--endpoint", self.endpoint)
        self.assert_connects("--data", self.store.data)
        self.variables = {"RINGFORT_DATA": str(self.store.data)}
        self.assert_connects()
        self.variables = {}
        self.refused("no S3 endpoint", "ls")

    def test_temporary_keys(self):
        keys = {"aws_access_key_id": self.key, "aws_secret_access_key": self.secret}
        sts = boto3.client("sts", "us-east-1", endpoint_url=self.endpoint, verify=self.ca_file, **keys)
        self.addCleanup(sts.close)
        session = sts.get_session_token()["Credentials"]
        self.variables["AWS_ACCESS_KEY_ID"] = session["AccessKeyId"]
        self.variables["AWS_SECRET_ACCESS_KEY"] = session["SecretAccessKey"]
        self.variables["AWS_SESSION_TOKEN"] = session["SessionToken"]
        self.command("cp", "-", f"{self.url}/a", stdin=b"one")
        link = urllib.parse.urlsplit(self.json("share", f"{self.url}/a")["url"])
        connection = http.client.HTTPSConnection(link.netloc, context=ssl.create_default_context(cafile=self.ca_file))
        self.addCleanup(connection.close)
        connection.request("GET", f"{link.path}?{link.query}")
        self.assertEqual(connection.getresponse().read(), b"one")

    def test_profiles(self):
        config = (
            f"[default]\nendpoint_url = {self.endpoint}  # ours\nca_bundle={self.ca_file}\n"
            f'[profile "my lab"]\nservices = lab\nca_bundle = {self.ca_file}\n'
            f"[services lab]\ns3 =\n  endpoint_url = {self.endpoint}\nsqs =\n  endpoint_url = unused\n"
        )
        keys = f"aws_access_key_id = {self.key}\nAWS_SECRET_ACCESS_KEY = {self.secret}\n"
        files = {"config": config, "credentials": f"; keys\n[default]\n{keys}[my lab]\n{keys}[bare]\n{keys}"}
        self.variables = {}
        for encoding, newline in (("utf-8", "\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n")):
            self.write({name: text.replace("\n", newline).encode(encoding) for name, text in files.items()}, ".aws")
            self.assert_connects()
            self.assert_connects("--profile", "my lab")
        self.variables = {"AWS_PROFILE": "bare"}
        self.refused("no S3 endpoint", "ls")
        self.refused("no AWS profile named 'typo'", "ls", "--profile", "typo")
        self.write({".aws/credentials": f"[default]\n{self.secret}\n".encode()})
        self.refused("credentials, line 2", "ls")

    def test_a_saved_login_serves_only_its_own_endpoint(self):
        name = {"id": "1", "name": "ann"}
        login = {
            "version": 1,
            "url": self.endpoint,
            "user": name,
            "project": name,
            "credential": name | {"secret": "x"},
        }
        login |= {
            "store_url": self.endpoint,
            "ca_file": self.ca_file,
            "key_pair": {"access": self.key, "secret": self.secret},
        }
        self.write({".config/ringfort/login.json": json.dumps(login).encode()})
        (self.home / ".config/ringfort/login.json").chmod(0o600)
        self.variables = {}
        self.assert_connects()
        self.refused("no keys", "ls", "--endpoint", self.endpoint)
        self.variables = {"OS_CLOUD": "staging"}
        self.refused("OS_CLOUD gives no S3 keys", "ls")

    def test_bad_arguments(self):
        for line, reason in {
            "ls photos": "expected s3://",
            "ls s3:///key": "no valid bucket",
            "ls s3://b --at 2020-01-31T10:00": "with its zone",
            "ls s3://b --at 2999-01-01": "future",
            "ls s3://b --at 2020-01-01 --versions": "either",
            "cp a": "a source and a target",
            "cp a b": "must begin with s3://",
            "cp a s3://b --acl private": "would copy a to private",
            "sync a s3://b --bwlimit 1M": "1M. Check the options",
            "cp s3://b/a s3:/b/c": "expected a path",
            "cp a s3://b --at 2020-01-01": "earlier versions",
            "cp a s3://b --part-size 1MiB": "from 5MiB",
            "sync a s3://b --parallel 0": "from 1 to",
            "sync a s3://b --max-delete 5": "needs --delete",
            "sync a s3://b --exclude * --include a": "leaves nothing",
            "sync a s3://b --bytes-per-second 1KiB": "at least 64KiB",
            "sync a s3://b --from-profile p": "needs a source",
            "mv s3://b/a c --no-verify": "always verifies",
            "bucket set b --lock compliance": "go together",
            "bucket set b --retention none": "needs --lock on",
            "bucket set b --lifecycle missing": "no such file",
            "share s3://b/a --expires 8d": "to 7d",
            "share s3://b/folder/ --upload": "the name of an object",
            "bucket delete b/key": "without a key",
            "bucket set b": "Give --versioning",
            "bucket set b --quota much": "a size such as",
        }.items():
            self.refused(reason, *line.split(), status=64)
        self.write({"a/same": b"1", "b/same": b"2"})
        self.refused("two sources", "cp", "a/same", "b/same", self.url)
        self.refused("must be a folder", "cp", "a/same", "b/same", f"{self.url}/key")

    def test_several_folders_are_merged_or_kept_only_on_request(self):
        self.write({"a/same": b"1", "b/same": b"2", "c/other": b"3"})
        self.refused("two sources", "cp", "-r", "--merge-folders", "a", "b", self.url)
        self.refused("or --merge-folders", "cp", "-r", "a", "c", self.url)
        self.refused("or --merge-folders", "mv", "-r", "a/same", "c/", self.url)
        for sources in (("a", "c", "--merge-folders"), ("a/.", "c/.")):
            planned = self.json("cp", "-r", *sources[:2], self.url, *sources[2:], "--dry-run")["copied"]
            self.assertEqual([row["target"] for row in planned], [f"{self.url}/same", f"{self.url}/other"])
        done = self.command("cp", "-r", "--keep-folders", "a", "b/", "c", self.url, "--exclude", "/c", "--json")
        targets = [row["target"] for row in json.loads(done.stdout)["copied"]]
        self.assertEqual((targets, done.stderr), ([f"{self.url}/a/same", f"{self.url}/b/same"], b""))

    def test_bash_completes_names(self):
        self.put(dict.fromkeys(["docs/a b", "docs/it's", "docs/$(touch ran)", "docs/<(touch ran)", "docs/\x1b"], b""))
        self.write({"completion": self.command("--generate-completion-script", "bash").stdout})
        script = """. ./completion; COMP_LINE=$0 COMP_POINT=${#0} COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
            _ringfort "$1" "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"; printf '%s\\n' "${COMPREPLY[@]}" """

        def complete(line):
            words = [BINARY.resolve(), *re.findall(r":|[^ :]+", line)]
            command = ["bash", "-c", script, f"{words[0]} {line}", *words]
            return subprocess.check_output(command, text=True, **self.process_options).splitlines()

        names = [f"//{self.name}/docs/{name}" for name in ("", "<(touch ran)", "a b", "it's")]
        self.assertEqual(complete(f"cp {self.url}/d"), names)
        self.assertFalse((self.home / "ran").exists())
        self.assertEqual(complete(f"ls {self.url[:-1]}"), [f"//{self.name}/", names[0]])
        self.assertEqual(complete(f"sync {self.url} comp"), ["completion"])
        self.variables = {}
        self.assertEqual(complete(f"bucket show --data {self.store.data} {self.name[:-1]}"), [self.name])
        self.assertEqual(complete("ls s3://"), [""])


if __name__ == "__main__":
    unittest.main()
