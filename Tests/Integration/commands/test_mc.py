"""Start scripts give the same results with our `mc` and server as with MinIO's."""
# run.py: level=ci part=store

import functools
import json
import pathlib
import re
import stat
import subprocess
import unittest
from typing import NamedTuple

from botocore.exceptions import ClientError
from harness import minio
from harness.operating import make_certificate, s3_client, scratch_directory
from harness.ringfort import BINARY, Process, call, free_port

PASSWORD = "root-password"
READ = {"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::team/*"]}
FILES = {
    "seed/a.txt": "a\n",
    "seed/.keep": "",
    "seed/sub/b.txt": "b" * 20_000,
    "read.json": json.dumps({"Version": "2012-10-17", "Statement": [READ]}),
    "empty.json": "{}",
}
TIMES = re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d")
cached_client = functools.cache(s3_client)


def start_store(folder, add_cleanup, *options):
    port = free_port()
    server = Process(["minio", "server", folder / "data", "--address", f"127.0.0.1:{port}", *options], folder, "server")
    server.prefix = ["env", "-i", "MINIO_ROOT_USER=admin", f"MINIO_ROOT_PASSWORD={PASSWORD}", "MINIO_BROWSER=off"]
    add_cleanup(server.kill)
    server.start()
    return port


class Side(NamedTuple):
    """A client, its server, and the directory in which its scripts run."""

    folder: pathlib.Path
    port: int

    @classmethod
    def prepare(cls, client, start):
        folder = scratch_directory(unittest.addModuleCleanup)
        (folder / "mc").symlink_to(client)
        for name, text in FILES.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        # Kubernetes mounts files as links.
        (folder / "seed/link").symlink_to("a.txt")
        return cls(folder, start(folder, unittest.addModuleCleanup))

    def run(self, script):
        address = f"127.0.0.1:{self.port}"
        variables = {"PATH": f"{self.folder}:/usr/bin:/bin", "HOME": self.folder, "ADDRESS": address}
        variables |= {"URL": f"http://{address}", "MC_HOST_s": f"http://admin:{PASSWORD}@{address}"}
        options = {"cwd": self.folder, "env": variables, "stdin": subprocess.DEVNULL, "timeout": 60}
        return subprocess.run(["bash", "-eo", "pipefail", "-c", script], capture_output=True, text=True, **options)

    def client(self, key="admin", secret=PASSWORD):
        return cached_client(self.port, key, secret)

    def objects(self, bucket):
        return {row["Key"]: row["ETag"] for row in self.client().list_objects_v2(Bucket=bucket).get("Contents", ())}

    def may_read(self, key, secret):
        try:
            return self.client(key, secret).get_object(Bucket="team", Key="a.txt")["Body"].read() == b"a\n"
        except ClientError:
            return False


def setUpModule():
    global THEIRS, OURS
    if not (minio.PROGRAM and minio.CLIENT):
        raise unittest.SkipTest("run scripts/install-dependencies ci")
    THEIRS = Side.prepare(minio.CLIENT, lambda folder, cleanup: minio.start_minio(folder, cleanup, "admin", PASSWORD))
    OURS = Side.prepare(BINARY.resolve(), start_store)


class ComparisonTests(unittest.TestCase):
    def compare(self, script, state=lambda side: None):
        """Runs each line on both sides, and compares the exit status and the state after it.

        `!` marks a line that fails, and `=` one whose output must be equal. `OLD ~ NEW` gives MinIO's `mc` the newer
        form of a command that it has dropped.
        """
        for line in map(str.strip, script.strip().splitlines()):
            forms = line.lstrip("!= ").split(" ~ ")
            ours, theirs = OURS.run(forms[0]), THEIRS.run(forms[-1])
            expected = int(line.startswith("!"))
            with self.subTest(line):
                self.assertEqual((ours.returncode, theirs.returncode), (expected,) * 2, ours.stderr + theirs.stderr)
                if line.startswith("="):
                    self.assertEqual(TIMES.sub("", ours.stdout), TIMES.sub("", theirs.stdout))
                self.assertEqual(state(OURS), state(THEIRS))

    def test_aliases(self):
        self.compare(f"""
            ! mc alias set a $URL admin wrong-password
            ! mc alias list a
            mc alias set a $URL admin wrong-password --api S3v4
            ! mc ls a
            mc config host add a $URL/ admin {PASSWORD} ~ mc alias set a $URL/ admin {PASSWORD}
            mc --insecure --quiet ls a/ && mc ready a && mc ping a --count 1 && mc admin info a
            = mc alias ls a --json | grep -o '"accessKey":"[a-z]*"'
            printf 'admin\\n{PASSWORD}\\n' | mc -C other alias set b $URL && MC_CONFIG_DIR=other mc ls b
            ! mc alias rm b
            mc alias rm a
        """)

    def test_buckets(self):
        def state(side):
            client = side.client()
            names = [row["Name"] for row in client.list_buckets()["Buckets"] if row["Name"].startswith("made-")]
            return {
                name: (side.objects(name), client.get_bucket_versioning(Bucket=name).get("Status")) for name in names
            }

        self.compare(
            """
            = mc mb s/made-1 s/made-2/in/folder
            ! mc mb s/made-1 s/made-3
            mc mb s/made-1/folder && mc mb -p --with-versioning s/made-1 --region us-east-1
            = mc version info s/made-1 && mc version info s/made-2 && mc version suspend s/made-1
            = mc version enable s/made-3 && mc ls s | grep made-
            mc mb --with-lock s/made-4 && mc retention set --default governance 30d s/made-4
            ! mc retention set --default governance 30d s/made-2
            mc tag set s/made-4 'a=b&c=d' && mc stat s/made-4
            ! mc stat s/made-none
            ! mc ls s/made-none
            ! mc rb s/made-2
            ! mc rb s/made-none
            mc cp seed/a.txt s/made-3 && mc rm s/made-3/a.txt
            = mc ls --versions s/made-3 | awk '{print $4, $7, $8, $9}'
            mc rb --force s/made-2 s/made-3 s/made-none
            """,
            state,
        )
        for read, part in (
            ("get_object_lock_configuration", "ObjectLockConfiguration"),
            ("get_bucket_tagging", "TagSet"),
        ):
            ours, theirs = (getattr(side.client(), read)(Bucket="made-4")[part] for side in (OURS, THEIRS))
            self.assertCountEqual(*(one.items() if isinstance(one, dict) else one for one in (ours, theirs)))

    def test_objects(self):
        self.compare(
            """
            mc mb s/files && mc cp -r seed s/files/kept && mc cp --recursive seed/ s/files/merged
            mc cp -r seed/. seed/a.txt s/files/dot/
            mc cp seed/a.txt s/files/kept && mc cp seed/a.txt s/files/kept-too
            ! mc cp seed s/files/
            ! mc cp seed/a.txt seed/link s/files/two
            mc cp -r s/files/merged s/files/copy && mc mv s/files/dot/a.txt s/files/moved
            = mc cp -q -r s/files/merged out >&2 && mc cp -q -r s/files/merged/ out >&2 && find out -type f | sort
            = mc ls -r --summarize s/files/merged && mc ls s/files/kept/ && mc ls s/files/nothing
            = echo piped | mc pipe s/files/piped >&2 && mc cat s/files/piped s/files/moved && mc rm s/files/piped >&2
            mc cp --attr 'Content-Type=text/x-note;Cache-Control=no-cache;owner=ann' seed/a.txt s/files/note
            = mc stat s/files/note | sed 's/ *: */: /; s/ *$//' | grep -v Checksum | sort
            = mc stat --json s/files/note | grep -o '"size":[0-9]*' && mc stat s/files/merged | grep -c folder
            = mc find s/files/merged --name '*.txt' && mc du s/files/merged/
            ! mc stat s/files/nothing
            ! mc rm --force s/files/nothing
            ! mc rm -r s/files/kept
            mc rm -r --force --older-than 1d s/files && mc rm -r --force --dry-run s/files
            mc rm -r --force s/files/kept s/files/nothing
            """,
            lambda side: side.objects("files"),
        )

    def test_mirror(self):
        self.compare(
            """
            mc mb s/mirror && cp -a seed source && mc mirror --exclude b.txt --exclude '.k*' source s/mirror/site
            echo changed >source/a.txt && echo new >source/new && mc mirror source/ s/mirror/site/
            mc mirror --overwrite source s/mirror/site
            rm -r source/sub source/new && mc mirror --remove --exclude '*b.txt' source s/mirror/site
            = mc mirror s/mirror/site back >&2 && find back -type f | sort
            ! mc mirror nowhere s/mirror/site --remove
            ! mc mirror source s/no-bucket
            """,
            lambda side: side.objects("mirror"),
        )

    def test_anonymous_access(self):
        def state(side):
            paths = ("", "?prefix=pub", "/a.txt", "/pub/a.txt")
            reads = [call(side.port, "GET", f"/open{path}").status for path in paths]
            return reads + [call(side.port, "PUT", f"/open/{key}", b"x").status for key in ("new", "in/new")]

        self.compare(
            """
            mc mb s/open && mc cp seed/a.txt s/open && mc cp seed/a.txt s/open/pub/
            = mc anonymous set download s/open >&2 && mc anonymous get s/open
            = mc anonymous set upload s/open/ >&2 && mc anonymous get s/open
            mc policy set public s/open ~ mc anonymous set public s/open
            = mc anonymous set none s/open >&2 && mc anonymous get s/open && mc anonymous get-json s/open
            mc policy download s/open/pub ~ mc anonymous set download s/open/pub
            = mc anonymous set public s/open/in/ >&2 && mc anonymous get s/open && mc anonymous get s/open/pub
            = mc alias set guest $URL '' '' >&2 && mc cat guest/open/pub/a.txt && mc anonymous list s/open | sort
            mc anonymous get-json s/open >saved.json && mc anonymous set private s/open/pub
            mc anonymous set none s/open/in/
            mc anonymous set-json saved.json s/open
            ! mc anonymous set everything s/open
            """,
            state,
        )

    def test_lifecycle_rules(self):
        def state(side):
            try:
                rules = side.client().get_bucket_lifecycle_configuration(Bucket="aging")["Rules"]
            except ClientError:
                return []
            # The id is random, and MinIO writes a filter without conditions as an empty prefix.
            return [{k: v for k, v in rule.items() if k != "ID" and v not in ({}, {"Prefix": ""})} for rule in rules]

        self.compare(
            """
            ! mc mb s/aging && mc ilm rule ls s/aging
            ! mc ilm rule add s/aging
            mc ilm add --expiry-days 3 s/aging
            mc ilm rule add s/aging/logs --noncurrent-expire-days 2 --noncurrent-expire-newer 3 --expire-delete-marker
            mc ilm rule add --prefix p --tags 'a=b&c=d' --size-gt 1MiB --size-lt 3M --expire-days 1 s/aging
            = mc ilm rule ls --json s/aging | grep -o '"Days":[0-9]*'
            mc ilm export s/aging >rules.json && mc ilm rule rm --all --force s/aging
            mc ilm import s/aging <rules.json
            echo '{"Rules":[{"ID":"x","Status":"Enabled","Expiration":{"Days":7}}]}' | mc ilm import s/aging
            ! mc ilm rule rm --id y s/aging
            """,
            state,
        )

    def test_users_groups_and_keys(self):
        self.compare(
            """
            mc mb s/team && mc cp seed/a.txt s/team && mc admin user add s ann ann-secret
            mc admin policy add s reader read.json ~ mc admin policy create s reader read.json
            ! mc admin policy attach s missing --user ann
            mc admin policy attach s reader --user=ann && mc admin policy attach s reader --user ann
            mc admin user svcacct add --access-key app --secret-key app-secret s ann
            mc admin policy detach s reader --user ann && mc admin group add s staff ann
            mc admin policy set s reader group=staff ~ mc admin policy attach s reader --group staff
            = mc admin user info s ann && mc admin group info s staff && mc admin policy ls s | sort
            = mc admin policy entities s --policy reader | grep -o staff
            ! mc admin user info s nobody
            mc admin user svcacct edit s app --secret-key other-secret
            = mc admin user svcacct info s app
            = mc admin accesskey create s/ ann --expiry-duration 24h | grep -c '^Access Key: .\\|^Secret Key: .'
            ! mc admin accesskey create s ann --policy empty.json
            mc admin user disable s ann
            printf 'ann\\nann-secret\\n' | mc admin user add s
            mc admin user rm s ann
            """,
            lambda side: [side.may_read(*keys) for keys in (("ann", "ann-secret"), ("app", "app-secret"))],
        )


class OwnTests(unittest.TestCase):
    def succeed(self, script):
        done = OURS.run(script)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_what_is_not_supported_is_refused_by_name(self):
        for script, message in (
            ("mc sql s/a", "`mc sql` is not supported"),
            ("mc admin heal s", "`mc admin heal` is not supported"),
            ("mc mirror --watch seed s/a", "--watch is not supported"),
            ("mc --debug ls s", "--debug is not supported"),
            ("mc stat -v s/a", "no flag -v"),
            ("mc mb typo/a", "no alias 'typo'"),
            ("mc cp seed/a.txt typo/a", "'typo' is an alias"),
            ("mc cp --attr a=b s/a/b s/a/", "only for uploads"),
            ("mc admin policy attach s readonly --user a --user b", "--user takes one value"),
            ("mc admin user add s ann -secret", "Put -- before"),
            ("mc rm -r --force --dangerous s", "expected ALIAS/BUCKET"),
        ):
            with self.subTest(script):
                done = OURS.run(script)
                self.assertEqual(done.returncode, 1)
                self.assertIn(message, done.stderr)
                self.assertNotIn("secret", done.stderr)
        self.assertEqual(json.loads(OURS.run("mc --json ls s/missing").stdout)["status"], "error")

    def test_the_alias_file_is_private_and_shared_with_the_real_mc(self):
        self.succeed(f"{minio.CLIENT} -C shared alias set theirs $URL admin {PASSWORD}; chmod 644 shared/config.json")
        self.succeed(f"{BINARY.resolve()} mc -C shared alias set ours $URL admin {PASSWORD}")
        self.assertEqual(stat.S_IMODE((OURS.folder / "shared/config.json").stat().st_mode), 0o600)
        self.succeed(f"mc -C shared ls theirs; {minio.CLIENT} -C shared ls ours")

    def test_it_takes_back_what_the_real_mc_has_granted(self):
        self.succeed(f"mc mb s/mixed; for p in a b; do {minio.CLIENT} anonymous set public s/mixed/$p; done")
        self.assertIn("`public`", self.succeed("mc anonymous set none s/mixed/a >&2; mc anonymous get s/mixed/b"))
        self.assertEqual([call(OURS.port, "PUT", f"/mixed/{key}", b"x").status for key in "ab"], [403, 200])
        self.assertIn("anonymous access", OURS.run("mc anonymous set none s/mixed").stderr)
        self.assertEqual(self.succeed("mc anonymous set none s/mixed/b >&2; mc anonymous get-json s/mixed"), "{}\n")

    def test_it_warns_of_a_wildcard_that_stays(self):
        resources = ["arn:aws:s3:::wide", "arn:aws:s3:::wide/*"]
        policy = {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": resources}]}
        text = json.dumps({"Version": "2012-10-17"} | policy)
        self.succeed(f"mc mb s/wide; echo '{text}' >wide.json; mc anonymous set-json wide.json s/wide")
        self.assertIn("anonymous access", OURS.run("mc anonymous set download s/wide").stderr)

    def test_cors_rules(self):
        rule = "<CORSRule><AllowedOrigin>http://app.test</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule>"
        self.succeed(
            f"mc mb s/web; echo '<CORSConfiguration>{rule}</CORSConfiguration>' >c.xml; mc cors set s/web c.xml"
        )
        (stored,) = OURS.client().get_bucket_cors(Bucket="web")["CORSRules"]
        self.assertEqual(stored["AllowedOrigins"], ["http://app.test"])

    def test_an_empty_source_does_not_empty_the_target(self):
        self.succeed("mc mb s/guarded; mc cp seed/a.txt s/guarded; mkdir hollow")
        self.assertEqual(OURS.run("mc mirror --remove hollow s/guarded").returncode, 1)
        self.assertEqual(list(OURS.objects("guarded")), ["a.txt"])

    def test_a_webhook_and_its_rules(self):
        target = f"notify_webhook:hook endpoint=http://127.0.0.1:{THEIRS.port}/minio/health/live"
        self.succeed(f"mc admin config set s {target}; mc admin service restart s; mc mb s/watched")
        add = "mc event add s/watched arn:minio:sqs::hook:webhook --event put,delete --suffix .jpg"
        self.succeed(f"{add}; {add} --ignore-existing")
        self.assertEqual(OURS.run(add).returncode, 1)
        self.assertEqual(self.succeed("mc event ls s/watched"), self.succeed(f"{minio.CLIENT} event ls s/watched"))
        self.assertIn('suffix=".jpg"', self.succeed("mc event ls s/watched"))
        self.assertEqual(self.succeed("mc event rm s/watched --force >&2; mc event ls s/watched"), "")

    def test_a_certificate_is_checked_unless_that_is_turned_off(self):
        folder = scratch_directory(self.addCleanup)
        _, certificate, _, key = make_certificate(folder, 1)
        certificate.rename(folder / "public.crt")
        key.rename(folder / "private.key")
        port = start_store(folder, self.addCleanup, "--certs-dir", folder)
        self.succeed(f"mc --insecure -C tls alias set t https://localhost:{port} admin {PASSWORD}")
        self.assertIn("certificate", OURS.run("mc -C tls ping -c 1 t").stderr)
        self.succeed(f"mkdir -p tls/certs/CAs; cp {folder}/public.crt tls/certs/CAs; mc -C tls mb t/safe")


if __name__ == "__main__":
    unittest.main()
