"""OpenLDAP's slapd with a directory of its own, on free ports of this machine."""

import base64
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import time

from harness.ringfort import free_port

SUFFIX = "dc=example,dc=org"
PEOPLE, GROUPS = f"ou=People,{SUFFIX}", f"ou=Groups,{SUFFIX}"
READER, READER_PASSWORD = f"cn=reader,{SUFFIX}", "password of the reader"
# Like Active Directory, it returns few entries without paging, and takes an empty password for an anonymous bind.
CONFIGURATION = """
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
include /etc/ldap/schema/nis.schema
attributetype ( 1.2.840.113556.1.4.8 NAME 'userAccountControl' SYNTAX 1.3.6.1.4.1.1466.115.121.1.27 SINGLE-VALUE )
modulepath /usr/lib/ldap
moduleload back_mdb
allow bind_anon_dn
TLSCertificateFile {folder}/server.pem
TLSCertificateKeyFile {folder}/server.key
sizelimit size.soft=20 size.hard=20 size.prtotal=unlimited
database mdb
dbnosync
maxsize 1073741824
suffix {suffix}
rootdn cn=root,{suffix}
rootpw root
directory {folder}
access to attrs=userPassword by anonymous auth
access to * by dn.exact={reader} read by anonymous auth
"""


def make_certificate(folder, name):
    """A self-signed certificate for 127.0.0.1."""
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"]
        + ["-subj", f"/CN={name}", "-addext", "subjectAltName=IP:127.0.0.1"]
        + ["-keyout", folder / f"{name}.key", "-out", folder / f"{name}.pem"],
        check=True,
        capture_output=True,
    )
    return str(folder / f"{name}.pem")


def line(name, value):
    return f"{name}:: {base64.b64encode(str(value).encode()).decode()}\n"


def escaped(value):
    return "".join(f"\\{ord(letter):02x}" if letter in ',+"\\<>;=#' else letter for letter in value)


def person(uid):
    return f"uid={escaped(uid)},{PEOPLE}"


def group(name):
    return f"cn={escaped(name)},{GROUPS}"


def entry(dn, **attributes):
    lists = {name: values if isinstance(values, list) else [values] for name, values in attributes.items()}
    return line("dn", dn) + "".join(line(name, value) for name, values in lists.items() for value in values) + "\n"


class Directory:
    def __init__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-ldap-"))
        self.ca_file = make_certificate(self.folder, "server")
        (self.folder / "slapd.conf").write_text(CONFIGURATION.format(folder=self.folder, suffix=SUFFIX, reader=READER))
        self.port, self.tls_port = free_port(), free_port()
        self.url, self.tls_url = f"ldap://127.0.0.1:{self.port}", f"ldaps://127.0.0.1:{self.tls_port}"
        self.start()
        self.modify(
            entry(SUFFIX, objectClass=["dcObject", "organization"], o="Example")
            + entry(PEOPLE, objectClass="organizationalUnit")
            + entry(GROUPS, objectClass="organizationalUnit")
            + entry(READER, objectClass="person", sn="reader", userPassword=READER_PASSWORD)
        )

    def start(self):
        # 127.0.0.2 is an address that the certificate does not name.
        urls = f"{self.url} {self.tls_url} ldaps://127.0.0.2:{self.tls_port}"
        program = shutil.which("slapd", path=f"{os.defpath}:/usr/sbin")
        self.process = subprocess.Popen([program, "-d", "0", "-f", self.folder / "slapd.conf", "-h", urls])
        deadline = time.monotonic() + 30
        while True:
            try:
                return socket.create_connection(("127.0.0.1", self.port)).close()
            except ConnectionError:
                assert self.process.poll() is None and time.monotonic() < deadline, "slapd did not start"
                time.sleep(0.02)

    def stop(self):
        self.process.send_signal(signal.SIGCONT)
        self.process.terminate()
        self.process.wait()

    def remove(self):
        self.stop()
        shutil.rmtree(self.folder)

    def modify(self, ldif):
        command = ["ldapmodify", "-a", "-x", "-H", self.url, "-D", f"cn=root,{SUFFIX}", "-w", "root"]
        done = subprocess.run(command, input=ldif, text=True, capture_output=True)
        assert done.returncode == 0, done.stderr

    def add_users(self, *uids, **attributes):
        """Each has the password `secret of UID`."""
        common = {"objectClass": ["inetOrgPerson", "extensibleObject"], "sn": "Doe", "userAccountControl": 512}
        self.modify(
            "".join(
                entry(
                    person(uid), **{**common, "uid": uid, "cn": uid, "userPassword": f"secret of {uid}", **attributes}
                )
                for uid in uids
            )
        )

    def add_group(self, name, *members):
        self.modify(entry(group(name), objectClass="groupOfNames", cn=name, member=list(members)))

    def replace(self, dn, attribute, *values):
        changes = "".join(line(attribute, value) for value in values)
        self.modify(f"{line('dn', dn)}changetype: modify\nreplace: {attribute}\n{changes}")

    def delete(self, dn):
        self.modify(f"{line('dn', dn)}changetype: delete\n")

    def options(self, **changes):
        """The `ldap` options of a domain that uses this directory."""
        return {
            "url": self.tls_url, "tls_cacertfile": self.ca_file, "user": READER, "password": READER_PASSWORD,
            "user_tree_dn": PEOPLE, "user_id_attribute": "uid", "user_name_attribute": "uid",
            "user_enabled_attribute": "userAccountControl", "user_enabled_mask": 2, "user_enabled_default": 512,
            "group_tree_dn": GROUPS, "group_name_attribute": "cn", "page_size": 10, **changes,
        }  # fmt: skip
