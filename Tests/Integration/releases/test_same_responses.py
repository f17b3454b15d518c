"""An earlier program and today's give the same responses to the same requests, for many callers and kinds of buckets.

They also store the same records.
`make same-responses PREVIOUS=COMMIT` builds the earlier one; RINGFORT_PREVIOUS names its binary.
RINGFORT_TEST_REQUESTS=REGEX sends only the requests that match, such as `^locked: S3 DELETE`.
"""
# run.py: level=test part=cluster

import bisect
import collections
import concurrent.futures
import difflib
import multiprocessing
import os
import re
import tempfile
import time
import unittest

from harness.ringfort import BINARY
from s3_api.test_s3_notifications import Webhook

from releases import scripted_requests as script
from releases.scripted_store import CALLERS, KINDS, ScriptedStore, SetupError
from releases.stored_records import live_records, normalize

PREVIOUS = os.environ.get("RINGFORT_PREVIOUS")
ONLY = re.compile(os.environ.get("RINGFORT_TEST_REQUESTS", ""))
# Intended differences: a pattern for "KIND: API REQUEST as CALLER", one for the difference as printed, and the reason.
KNOWN = [
    ("", r"^- 400 .*\n\+ 403 ", "A request that is both denied and malformed is denied first."),
    (r"Swift (PUT|POST|DELETE) \S+version-id.* as \w+-url", r"\+ 400 ", "It would change the current version."),
    (r"S3 GET /\{b\} ; \{origin\}", r"^\+ Access-Control", "The owner gets the bucket's CORS headers too."),
    (r"(replica|ringfort-origin).* as policy-deny", r"\+ <Message>Only the bucket", "The refusal names the right."),
    (r"(COPY \S+version-id|\{versions\}).* as account-admin", r"^- (403|200 OK Acc)", "An admin may use versions."),
    (r"\?(policy|publicAccessBlock).* as account-write", r"\+ 403 ", "These protections need the level admin."),
    (r"multipart-manifest=put.* as (\w+-url|sync)", r"^([-+] Etag.*\n?)+$", "The stored text has generated names."),
    (r"Action=(GetSessionToken|AssumeRole)", r"^([-+] Content-Length.*\n?)+$", "A session's token names its makers."),
]
SHOWN_REQUESTS = 6
# Plain buckets get all callers, and the other kinds those for whom they make a difference.
FEWER_CALLERS = {
    "versioned": "owner stranger container-read container-write account-write bucket-acl object-acl policy-allow"
    " policy-deny iam-read container-url sync",
    "locked": "owner container-write policy-allow iam-read account-url",
    "archiving": "owner container-write policy-allow container-url sync",
    "denying": "owner-deny iam-deny account-url sync",
    "acl": "owner stranger container-write bucket-acl object-acl",
    "public": "owner anonymous stranger",
}

# What a successful request changes, the kinds of buckets, and the requests of each API.
STAGES = [
    (None, ["plain"], {"Swift": script.ACCOUNT_READS}),
    (None, KINDS, {"S3": script.S3_READS, "Swift": script.SWIFT_READS}),
    ("object", KINDS, {"S3": script.S3_OBJECT_WRITES + script.S3_FORMS}),
    ("object", KINDS, {"Swift": script.SWIFT_OBJECT_WRITES + script.SWIFT_FORMS}),
    ("bucket", KINDS, {"S3": script.S3_BUCKET_WRITES, "Swift": script.SWIFT_BUCKET_WRITES}),
    ("user", ["plain"], {"IAM": script.SERVICE_ACTIONS}),
    ("account", ["plain"], {"Swift": script.ACCOUNT_WRITES}),
]
ENABLE, SUSPEND = "S3 PUT /{b}?versioning ; ={enabled}", "S3 PUT /{b}?versioning ; ={versioning}"
# The buckets whose records are compared: their kind, and the requests before and after a write's objects are made.
RECORDED = {kind: (kind, [], []) for kind in ("plain", "versioned", "locked", "archiving")} | {
    "suspended": ("plain", [ENABLE], [SUSPEND]),
    "resumed": ("plain", [SUSPEND], [ENABLE]),
    "classed": ("plain", [], []),
    "notifying": ("versioned", [], []),
    # Last, because a dynamic large object needs the shared container of its segments to be encrypted too.
    "encrypted": ("plain", [f"S3 PUT /{name}?encryption ; ={{encryption}}" for name in ("{b}", "side")], []),
}
# Queued events, uploads, parts, completed markers, and what else the writes must leave.
RECORD_MARKS = ["\0\0e", "\0\0u", "\0\0p", "\0\0c", ">null", "-old/", "x-deleted", "s3-encryption", "s3-retention"]
RECORD_MARKS += [f"swift_{name}=" for name in ("version", "bytes", "link", "link_etag", "policy", "copies")]
# These would change records at times of their own.
PAUSED_WORKERS = ["upload-sweeper", "account-reaper", "notifications", "expirer", "lifecycle", "bucket-rules"]


def checks(changes, request, made):
    """The owner's requests that show what a write has done."""
    if changes == "object":
        names = [name for name in ("o", "new", "slo", "link", "part") if name in made]
        setting = re.search(r"[?&](acl|tagging|retention|legal-hold)", request)
        more = [f"S3 GET /{{b}}/{{o}}?{setting[1]}"] if setting and "o" in made else []
        return [f"Swift GET /{{b}}/{{{name}}}" for name in names] + more
    if changes == "bucket":
        setting = re.search(r"\?\S+", request)
        return [
            "Swift HEAD /{new}" if "new" in made else f"S3 GET /{{b}}{setting[0]}" if setting else "Swift HEAD /{b}"
        ]
    return ["Swift HEAD "] if changes == "account" else []


def cases(kind, requests):
    for api, lines in requests.items():
        callers = [caller for caller in CALLERS[api] if kind == "plain" or caller in FEWER_CALLERS[kind].split()]
        for line in lines:
            if ONLY.search(f"{kind}: {api} {line}") and (kind == "plain" or re.search(r"\{(b|new)\}", line)):
                yield from ((f"{api} {line}", caller) for caller in callers)


def play(store):
    """The normalized responses by kind of bucket, request and caller."""
    responses = {}
    try:
        store.prepare()
        for changes, kinds, requests in STAGES:
            for store.kind in kinds:
                store.forget(bucket_too=True)
                # Listings need something to show.
                if not changes and kinds is KINDS:
                    store.fill("{o}{deleted}{slo}{dlo}{link}{dangling}{part}{multipart}")
                for request, caller in cases(store.kind, requests):
                    responses[store.kind, request, caller] = ask(store, changes, request, caller)
        return responses
    finally:
        store.disconnect()
        store.remove()


def record(store):
    """The status of each of the owner's writes and the records that it has left, with keys like those of `play`."""
    hook, writes = Webhook(None), [(0, ("all", "setup", "owner"), "200")]
    try:
        store.start()
        store.command("policy", "create", "cold", "--replicas", "2")
        store.command("settings", "set", "notifications.targets", f"hook=http://127.0.0.1:{hook.server_port}/")
        store.command("workers", "pause", *PAUSED_WORKERS)
        store.stop()
        store.prepare()
        for name, (store.kind, before, after) in RECORDED.items():
            store.forget(bucket_too=True)
            store.storage_class = "COLD" if name == "classed" else None
            if name == "notifying":
                store.must("S3 PUT /{b}?notification ; ={events}")
                # Events stay queued while their target refuses them.
                hook.status = 503
            for request in filter(lambda request: ONLY.search(f"{name}: {request}"), script.RECORDED_WRITES):
                start = time.time()
                for setting in before:
                    store.must(setting)
                store.fill(request)
                for setting in after:
                    store.must(setting)
                writes.append((start, (name, request, "owner"), store.send(request, "owner")[:3]))
                store.forget(bucket_too=False)
        store.disconnect()
        store.command("rebalance", "wait", "--timeout", "60")
        store.stop()
        lines = {place: [status] for _, place, status in writes}
        for seconds, text in live_records(store.data):
            lines[writes[bisect.bisect(writes, (seconds,)) - 1][1]].append(text)
        return {place: normalize(texts) for place, texts in lines.items()}
    finally:
        hook.close()
        store.disconnect()
        store.remove()


def ask(store, changes, request, caller):
    store.caller = caller
    try:
        response = store.normalize(store.send(request, caller))
        if changes and not response.startswith("4"):
            for check in checks(changes, request, store.made):
                response += f"\nthen {check}: " + store.normalize(store.send(check, "owner"))
            store.forget(bucket_too=changes == "bucket")
        # An account's totals follow the writes in the background.
        return re.sub(r"X-Account-\S*(Count|Used): \d+\n", "", response) if changes == "account" else response
    except SetupError as error:
        return str(error)
    except (OSError, ValueError) as error:
        store.disconnect()
        if store.process.poll() is not None:
            raise AssertionError(f"{store.binary} ended at {request} as {caller}:\n{store.tail()}") from error
        return f"no response: {error!r}"


def difference(before, after, width):
    """Only the statuses and error codes if those differ, because the rest follows from them."""
    sides = [[" ".join([text.partition("\n")[0], *re.findall("<Code>(\\w+)", text)[:1]])] for text in (before, after)]
    if sides[0] == sides[1]:
        sides = [re.split(r"\n|(?<=>)(?=<\w+>)|(?<=\},)", text) for text in (before, after)]
    lines = [line for line in list(difflib.unified_diff(*sides, n=0))[2:] if not line.startswith("@@")]
    return "\n".join(f"{line[0]} {ascii(line[1:width])[1:-1]}" for line in lines)


def report(before, after, known=KNOWN, width=200):
    """Each distinct difference, the most frequent first, with the requests that show it."""
    groups = collections.defaultdict(lambda: collections.defaultdict(list))
    for (kind, request, caller), response in before.items():
        if response != after[kind, request, caller]:
            text, place = difference(response, after[kind, request, caller], width), f"{kind}: {request} as {caller}"
            if not any(re.search(where, place) and re.search(what, text) for where, what, _ in known):
                groups[text][request].append((kind, caller))
    lines = []
    for text, requests in sorted(groups.items(), key=lambda group: -sum(map(len, group[1].values()))):
        lines += ["", text]
        for request, places in list(requests.items())[:SHOWN_REQUESTS]:
            kinds, callers = (", ".join(dict.fromkeys(column)) for column in zip(*places, strict=True))
            lines.append(f"    {request}  [{len(places)} times in {kinds}; as {callers}]")
        if len(requests) > SHOWN_REQUESTS:
            lines.append(f"    and {len(requests) - SHOWN_REQUESTS} more requests")
    return "\n".join(lines)


def with_both_programs(function):
    # Files in memory save the time of syncs.
    folder = "/dev/shm" if "TMPDIR" not in os.environ and os.access("/dev/shm", os.W_OK) else None
    stores = [ScriptedStore(path, tempfile.mkdtemp(prefix="ringfort-", dir=folder)) for path in (PREVIOUS, BINARY)]
    # Threads would wait for each other's interpreter lock.
    with concurrent.futures.ProcessPoolExecutor(2, multiprocessing.get_context("fork")) as pool:
        return list(pool.map(function, stores))


@unittest.skipUnless(PREVIOUS, "RINGFORT_PREVIOUS names no earlier program: `make same-responses` builds one")
class SameResponsesTests(unittest.TestCase):
    def test_both_programs_respond_alike(self):
        before, after = with_both_programs(play)
        statuses = collections.Counter(response[0] + "xx" for response in before.values())
        print(f"{len(before)} responses compared:", dict(sorted(statuses.items())))
        self.assertTrue(before, "no request matches")
        self.assertEqual({response for response in before.values() if not response[0].isdigit()}, set())
        if differences := report(before, after):
            self.fail(f"- is {PREVIOUS}, + is {BINARY}\n{differences}")

    def test_both_programs_store_alike(self):
        before, after = with_both_programs(record)
        text = "\n".join(before.values())
        print(len(re.findall("^(object|row) ", text, re.M)), f"records of {len(before) - 1} writes compared")
        if not ONLY.pattern:
            self.assertEqual([mark for mark in RECORD_MARKS if mark not in text], [], "the script leaves none of these")
        if differences := report(before, after, known=[], width=None):
            self.fail(f"- is {PREVIOUS}, + is {BINARY}\n{differences}")


if __name__ == "__main__":
    unittest.main()
