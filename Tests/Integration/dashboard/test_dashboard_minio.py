"""The dashboard of `minio server`: every user has it, with just the rights of their policies."""
# run.py: level=ci part=store

import datetime
import http.client
import io
import json
import unittest
import urllib.parse
import zipfile

from botocore.exceptions import ClientError
from harness.dashboard_client import MARKUP, check_pages
from harness.minio_console import ROOT, SECRET, ConsoleStore, home_policy, policy, statement
from harness.operating import s3_client
from harness.ringfort import call
from harness.waiting import eventually

ADMIN_PAGES = ("store-users", "store-groups", "store-policies", "disks", "devices", "bucket-usage")


def keys(page):
    return [row["data-key"] for row in page.all("tr") if row["data-key"]]


def is_signed_out(visitor):
    return visitor.get("buckets").url.startswith("/dashboard/sign-in")


def address(page, **query):
    return f"{page}?{urllib.parse.urlencode(query)}"


class ConsoleTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = ConsoleStore(cls.addClassCleanup)
        cls.s3, cls.root = cls.store.s3, cls.store.root

    def read(self, bucket, key):
        return self.s3.get_object(Bucket=bucket, Key=key)["Body"].read()

    def fetch(self, link):
        url = urllib.parse.urlsplit(link)
        self.assertEqual(url.netloc, f"127.0.0.1:{self.store.port}")
        return call(self.store.port, "GET", f"{url.path}?{url.query}")

    def new_key(self, visitor, **fields):
        page = visitor.post("store-keys?action=create", **fields)
        self.assertEqual(page.status, 200, page.errors)
        return [field.raw_text for field in page.main.all("textarea")]

    def test_a_user_with_one_folder(self):
        bucket, other = self.store.add_bucket({"top": b"no", "team/eve/note": b"no"}), self.store.add_bucket({"a": b""})
        name = self.store.add_user(home_policy(bucket))
        user, home = self.store.visitor(name), f"{bucket}/team/{name}/"
        eventually(lambda: keys(user.get("buckets")) == [bucket], "only that bucket is listed")
        self.assertEqual(keys(user.get("objects", id=f"{bucket}/")), [f"{bucket}/team/"])
        self.assertEqual(keys(user.get("objects", id=f"{bucket}/team/")), [home])
        for key in ("a b+c?#%41.txt", MARKUP):
            user.upload(home + key, b"mine", type="text/plain")
            self.assertEqual(user.get("download", id=home + key).body, b"mine")
        user.do(user.get("objects", id=home), "Create folder", name="empty")
        self.assertEqual(len(keys(user.get("objects", id=home))), 3)

        for key in (f"{bucket}/top", f"{bucket}/team/eve/note", f"{other}/a"):
            self.assertEqual(user.get("download", id=key).status, 403, key)
            self.assertEqual(user.put(address("upload", id=key), b"x").status, 403, key)
            self.assertEqual(user.post(address("upload", id=key, step="begin")).status, 403, key)
            self.assertEqual(user.post(address("objects", action="delete", id=key)).status, 403, key)
            self.assertEqual(user.post(address("objects", action="share", id=key), seconds=3600).status, 409, key)
        for folder in (f"{bucket}/team/eve/", f"{other}/"):
            self.assertIn("not allowed to list", user.get("objects", id=folder).main.text)
            self.assertEqual(user.get("download", id=folder).status, 403)
            self.assertEqual(user.get("versions", parent=f"objects/{folder}").status, 403)
        copy = address("objects", action="copy", id=home + MARKUP)
        self.assertEqual(user.post(copy, bucket=other, key="b").status, 403)
        self.assertEqual(user.post("buckets?action=create", name="their-own").status, 403)
        self.assertEqual(user.post(f"buckets?action=publish&id={bucket}").status, 409)
        self.assertEqual(user.post(f"buckets?action=revoke&id={bucket}").status, 403)
        for page in (*ADMIN_PAGES, "findings", "store", "users", "servers"):
            self.assertIn(user.get(page).status, (403, 404), page)
        self.assertEqual(self.read(bucket, "top"), b"no")

        user.do(user.get("objects", id=home), "Delete")
        self.assertEqual(self.s3.list_objects_v2(Bucket=bucket)["KeyCount"], 2)

    def test_every_page_of_a_user_with_all_buckets(self):
        user = self.store.visitor(self.store.add_user("readwrite", name="zoë b/c"))
        user.do(user.get("buckets"), "Create bucket", name="paged", versions="on")
        self.assertIn("exists", user.post("buckets?action=create", name="paged").errors[0])
        names = ["a", "b/1", "b/2", "c", "d/1", "e/1", "f"]
        for name in names:
            user.upload(f"paged/{name}", name.encode())
        user.post("account?action=settings", times="utc", rows=2)
        page = user.get("objects", id="paged/")
        found = keys(page)
        while page.control("Next page"):
            page = user.click(page, "Next page")
            found += keys(page)
        self.assertEqual(found, ["paged/" + name for name in ("a", "b/", "c", "d/", "e/", "f")])
        user.post("account?action=settings", times="utc", rows=50)
        self.assertIn("Enabled", user.get("buckets", id="paged").main.text)
        user.do(user.get("objects", id="paged/a"), "Copy object", key="g")
        self.assertEqual(self.read("paged", "g"), b"a")
        self.assertTrue(any("tab=lifecycle" in url for url in check_pages(self, user)))

    def test_what_ends_a_session_and_its_links(self):
        bucket = self.store.add_bucket({"a b+é": b"shared"})
        for action, fields in (("disable", {}), ("secret", {"secretKey": "another one", "repeated": "another one"}),
                               ("delete", {})):  # fmt: skip
            name = self.store.add_user("readwrite")
            user = self.store.visitor(name)
            link = user.do(user.get("objects", id=f"{bucket}/a b+é"), "Share").result
            self.assertEqual(self.fetch(link).body, b"shared")
            self.store.change(f"store-users?action={action}&id={name}", **fields)
            self.assertEqual(self.store.sign_in(name, SECRET)[1].status, 403, action)
            if action == "disable":
                self.store.change(f"store-users?action=enable&id={name}")
            elif action == "delete":
                self.store.add_user("readwrite", name=name)
            self.assertTrue(is_signed_out(user), action)
            self.assertIn(self.fetch(link).status, (400, 403), action)

        user = self.store.visitor(name)
        share = address("objects", action="share", id=f"{bucket}/a b+é")
        self.assertEqual(user.post(share, seconds=2592000).status, 400)
        link, copied = user.post(share, seconds=604800).result, dict(user.cookies)
        user.post("sign-out")
        user.cookies = copied
        self.assertTrue(is_signed_out(user))
        self.assertEqual(self.fetch(link).body, b"shared")
        self.store.change(f"store-users?action=policies&id={name}")
        self.assertEqual(self.fetch(link).status, 403)
        self.assertNotIn(SECRET, self.store.server.log.read_text())

    def test_guesses_are_limited(self):
        name = self.store.add_user()
        statuses = [self.store.sign_in(name, f"guess {number}")[1].status for number in range(13)]
        self.assertEqual((statuses[0], statuses[-1]), (403, 429))

    def test_keys_are_never_stronger_than_their_maker(self):
        bucket = self.store.add_bucket({"a": b"a", "b": b"b"})
        name, other = self.store.add_user(policy(statement("GetObject", f"{bucket}/*"))), self.store.add_user()
        user = self.store.visitor(name)
        self.assertEqual(user.post("store-keys?action=create", policy="{broken").status, 400)
        self.assertEqual(user.post(f"store-keys?action=create&parent=store-users/{other}").status, 403)
        wide = self.new_key(user, policy=policy(statement("*", "*")))
        with self.assertRaisesRegex(ClientError, "AccessDenied"):
            s3_client(self.store.port, *wide).put_object(Bucket=bucket, Key="c")
        narrow = self.new_key(user, name=MARKUP, policy=policy(statement("GetObject", f"{bucket}/a")))
        expiring = self.new_key(user, expiration="2100-01-01")
        self.assertCountEqual(keys(user.get("account")), [wide[0], narrow[0], expiring[0]])

        holder = self.store.visitor(*narrow)
        self.assertEqual([holder.get("download", id=f"{bucket}/{key}").status for key in "ab"], [200, 403])
        link = holder.do(holder.get("objects", id=f"{bucket}/a"), "Share").result
        self.assertEqual(self.fetch(link).body, b"a")
        for visitor in (holder, self.store.visitor(*expiring)):
            self.assertEqual(visitor.post("store-keys?action=create").status, 403)
        for action in ("disable", "enable"):
            self.assertEqual(user.post(f"store-keys?action={action}&id={narrow[0]}").status, 200)
        self.assertTrue(is_signed_out(holder))
        holder = self.store.visitor(*narrow)
        user.do(user.get("account").row(narrow[0]), "Delete")
        self.assertTrue(is_signed_out(holder))
        self.assertEqual(self.fetch(link).status, 403)

        of_root = self.store.visitor(*self.new_key(self.root, policy=policy(statement("GetObject", f"{bucket}/a"))))
        self.assertEqual([of_root.get("download", id=f"{bucket}/{key}").status for key in "ab"], [200, 403])
        self.assertEqual({of_root.get(page).status for page in ADMIN_PAGES}, {403})

    def test_a_folder_is_downloaded_whole_or_not_at_all(self):
        names = {
            "d/plain.txt": "d/plain.txt", "d/sub/é": "d/sub/é", "d/../../up": "d/__/__/up", "d//x": "d/_/x",
            "d/c:\\win": "d/c__win", "d/c__Win": "d/c__Win (2)", "d/sub": "d/sub (2)", "d/secret": "d/secret",
        }  # fmt: skip
        bucket = self.store.add_bucket({"d/empty/": b"", "dx": b"outside"})
        for key in names:
            self.root.upload(f"{bucket}/{key}", key.encode() * 30_000)
        denial = policy(statement("GetObject", f"{bucket}/d/secret", effect="Deny"))
        user, denied = (self.store.visitor(self.store.add_user("readwrite", *more)) for more in ([], [denial]))
        for visitor in (self.root, user):
            archive = zipfile.ZipFile(io.BytesIO(visitor.get("download", id=f"{bucket}/d/").body))
            found = {name: archive.read(name) for name in archive.namelist()}
            self.assertEqual(found, {"d/empty/": b"", **{name: key.encode() * 30_000 for key, name in names.items()}})
        empty = self.store.add_bucket()
        self.assertEqual(
            zipfile.ZipFile(io.BytesIO(user.get("download", id=f"{empty}/").body)).namelist(), [f"{empty}/"]
        )
        page = denied.get("download", id=f"{bucket}/d/")
        self.assertEqual(page.status, 409)
        self.assertIn("d/secret", page.errors[0])

        # An object goes while the one before it is being sent.
        self.s3.put_object(Bucket=bucket, Key="d/large", Body=bytes(48 << 20))
        connection = http.client.HTTPConnection("127.0.0.1", self.store.console_port, timeout=60)
        self.addCleanup(connection.close)
        cookies = "; ".join(map("=".join, user.cookies.items()))
        connection.request("GET", f"/dashboard/download?id={bucket}/d/", headers={"Cookie": cookies})
        response = connection.getresponse()
        self.s3.delete_object(Bucket=bucket, Key="d/secret")
        with self.assertRaises((http.client.IncompleteRead, ConnectionResetError)):
            response.read()

    def test_a_download_has_a_limit_on_folders(self):
        objects = {f"{number}/" + "a/" * 499 + "x": b"" for number in range(61)}
        bucket = self.store.add_bucket(objects)
        # Other tests follow the links of whichever bucket is listed first, and this one's download fails.
        self.addCleanup(self.s3.delete_objects, Bucket=bucket, Delete={"Objects": [{"Key": key} for key in objects]})
        page = self.root.get("download", id=f"{bucket}/")
        self.assertEqual(page.status, 413)
        self.assertIn("30,000 folders", page.errors[0])
        self.assertEqual(self.root.get("download", id=f"{bucket}/0/").status, 200)

    def test_tags_locks_and_versions(self):
        for visitor in (self.root, self.store.visitor(self.store.add_user("readwrite"))):
            bucket = self.store.add_bucket(ObjectLockEnabledForBucket=True)
            self.s3.put_object(Bucket=bucket, Key="note", Body=b"old", ServerSideEncryption="aws:kms", SSEKMSKeyId="k")
            visitor.upload(f"{bucket}/note", b"newer")
            until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=3, hours=1)
            lock = {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": until}
            self.s3.put_object(Bucket=bucket, Key="held", Tagging="team=red", ObjectLockLegalHoldStatus="ON", **lock)
            text = visitor.get("objects", id=f"{bucket}/held").main.text
            for fact in ("team=red", "Retention Governance", "Retention ends in 3 d", "Legal hold On"):
                self.assertIn(fact, text)

            visitor.do(visitor.get("objects", id=f"{bucket}/note").row("3 B"), "Make current")
            self.assertEqual(self.read(bucket, "note"), b"old")
            self.assertEqual(self.s3.head_object(Bucket=bucket, Key="note")["ServerSideEncryption"], "aws:kms")
            visitor.post(f"objects?action=copy&id={bucket}/note", bucket=bucket, key="copy")
            self.assertIn("ServerSideEncryption", self.s3.head_object(Bucket=bucket, Key="copy"))
            visitor.post(f"objects?action=delete&id={bucket}/note")
            page = visitor.get("versions", parent=f"objects/{bucket}/", start="no")
            self.assertEqual({key.split("/")[1] for key in keys(page)}, {"note"})
            self.assertNotIn("x-deleted", page.text)
            self.assertEqual(visitor.click(page.row("5 B"), "Download").body, b"newer")
            visitor.do(page.row("Delete marker"), "Undo deletion")
            self.assertEqual(self.read(bucket, "note"), b"old")

    def test_administrators(self):
        bucket = self.store.add_bucket({"a": b"12345"})
        admin = self.store.visitor(self.store.add_user("consoleAdmin"))
        member = self.store.add_user()
        client = s3_client(self.store.port, member, SECRET)
        document = policy(statement("GetObject", f"{bucket}/*"))
        admin.do(admin.get("store-policies"), "Create policy", name="reading", document=document)
        self.assertIn("exists", admin.post("store-policies?action=create", name="reading", document="{}").errors[0])
        page = admin.click(admin.get("store-policies", id="reading"), "Edit")
        stored = json.loads(next(page.main.all("textarea")).raw_text)
        self.assertIn("s3:GetObjectVersion", stored["Statement"][0]["Action"])
        self.assertEqual(admin.submit(page).status, 200)
        group = admin.post("store-groups?action=create", name="readers", members=member)
        admin.do(group, "Edit policies", policies=["reading", "writeonly"])
        self.assertEqual(client.get_object(Bucket=bucket, Key="a")["Body"].read(), b"12345")
        self.assertIn("Groups readers", admin.get("store-policies", id="reading").main.text)
        admin.do(admin.get("store-groups", id="readers"), "Remove members", members=member)
        with self.assertRaisesRegex(ClientError, "AccessDenied"):
            client.get_object(Bucket=bucket, Key="a")
        for name in (member, ROOT):
            page = admin.post("store-users?action=create", name=name, secretKey="taken over", repeated="taken over")
            self.assertIn(page.status, (403, 409), name)
        self.store.visitor(member)

        for visitor in (self.root, admin):
            eventually(lambda v=visitor: "5 B" in v.get("bucket-usage").row(bucket).text, "the usage is counted")
            self.assertEqual(len(keys(visitor.get("disks").table("devices"))), 1)
        self.assertEqual(admin.get("findings").status, 403)
        self.assertEqual(self.root.post("devices?action=replace&id=0", path="/nowhere").status, 403)
        pages = {urllib.parse.urlsplit(url).path.removeprefix("/dashboard/") for url in check_pages(self, self.root)}
        usual = {"", "account", "buckets", "objects", "versions", "download", "findings", "store-keys"}
        usual |= {"lifecycle-rules", "cors-rules", "replication-rules", "bucket-snapshots", "bucket-schedules"}
        usual |= {"bucket-spaces"}
        self.assertEqual(pages - usual, set(ADMIN_PAGES) - {"devices"})

        listing = policy({"Effect": "Allow", "Action": ["admin:ListUsers"]})
        auditor = self.store.visitor(self.store.add_user(listing))
        self.assertIn(member, keys(auditor.get("store-users")))
        for action in ("disable", "delete", "policies"):
            self.assertEqual(auditor.post(f"store-users?action={action}&id={member}").status, 403, action)
        self.assertEqual({auditor.get(page).status for page in ADMIN_PAGES[1:]}, {403})
