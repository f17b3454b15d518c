"""Customer managed policies, as boto3 manages them."""
# run.py: level=ci part=s3

import json

from harness.ringfort import ringfort

from access.test_iam import IAMTestCase, policy, statement


class ManagedPolicyTests(IAMTestCase):
    def create(self, name, *statements, **more):
        return self.iam.create_policy(PolicyName=name, PolicyDocument=policy(*statements), **more)["Policy"]["Arn"]

    def test_one_policy_serves_users_groups_and_roles(self):
        self.put("o")
        arn = self.create("shared", statement("Allow", "s3:GetObject", f"{self.name}/*"), Path="/apps/")
        self.assertEqual(arn, "arn:aws:iam::AUTH_admin:policy/apps/shared")
        clients = [self.service("s3", *self.user(name)) for name in ("direct", "member")]
        self.iam.create_group(GroupName="readers")
        self.iam.add_user_to_group(GroupName="readers", UserName="member")
        trust = policy({"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "AUTH_admin"}})
        role = self.iam.create_role(RoleName="job", AssumeRolePolicyDocument=trust)["Role"]["Arn"]
        clients.append(self.session(self.sts.assume_role(RoleArn=role, RoleSessionName="job")["Credentials"]))
        owners = {"user": {"UserName": "direct"}, "group": {"GroupName": "readers"}, "role": {"RoleName": "job"}}

        def assert_reading(is_allowed):
            for client in clients:
                if is_allowed:
                    client.get_object(Bucket=self.name, Key="o")["Body"].read()
                else:
                    self.assertRefused("AccessDenied", client.get_object, Bucket=self.name, Key="o")

        assert_reading(False)
        for kind, owner in owners.items():
            getattr(self.iam, f"attach_{kind}_policy")(PolicyArn=arn, **owner)
        self.store.stop()
        self.store.start()
        assert_reading(True)
        self.assertEqual(self.iam.get_policy(PolicyArn=arn)["Policy"]["AttachmentCount"], 3)
        pages = self.iam.get_paginator("list_entities_for_policy").paginate(PolicyArn=arn, MaxItems=1)
        entities = pages.build_full_result()
        self.assertEqual([len(entities[f"Policy{kind}"]) for kind in ("Users", "Groups", "Roles")], [1, 1, 1])
        listed = self.iam.list_policies(Scope="Local", OnlyAttached=True, PathPrefix="/apps/")["Policies"]
        self.assertEqual([one["Arn"] for one in listed], [arn])

        self.iam.create_policy_version(PolicyArn=arn, PolicyDocument=policy(statement("Deny", "*")), SetAsDefault=True)
        assert_reading(False)
        self.iam.set_default_policy_version(PolicyArn=arn, VersionId="v1")
        assert_reading(True)
        self.iam.delete_policy_version(PolicyArn=arn, VersionId="v2")
        self.assertRefused("DeleteConflict", self.iam.delete_policy, PolicyArn=arn)
        self.assertRefused("DeleteConflict", self.iam.delete_role, RoleName="job")
        for kind, owner in owners.items():
            getattr(self.iam, f"detach_{kind}_policy")(PolicyArn=arn, **owner)
        assert_reading(False)
        self.iam.delete_policy(PolicyArn=arn)
        self.assertRefused("NoSuchEntity", self.iam.get_policy, PolicyArn=arn)

    def test_versions(self):
        arn = self.create("versioned", statement("Allow", "s3:GetObject"), Description="Reads")
        again = {"PolicyArn": arn, "PolicyDocument": policy(statement("Allow", "s3:PutObject"))}
        for _ in range(4):
            self.iam.create_policy_version(**again)
        self.assertRefused("LimitExceeded", self.iam.create_policy_version, **again)
        self.assertRefused("DeleteConflict", self.iam.delete_policy_version, PolicyArn=arn, VersionId="v1")
        self.assertRefused("DeleteConflict", self.iam.delete_policy, PolicyArn=arn)
        self.iam.delete_policy_version(PolicyArn=arn, VersionId="v5")
        self.assertRefused("NoSuchEntity", self.iam.set_default_policy_version, PolicyArn=arn, VersionId="v5")
        self.iam.create_policy_version(**again)
        versions = self.iam.list_policy_versions(PolicyArn=arn)["Versions"]
        self.assertEqual([one["VersionId"] for one in versions], ["v6", "v4", "v3", "v2", "v1"])
        self.assertEqual([one["VersionId"] for one in versions if one["IsDefaultVersion"]], ["v1"])
        stored = self.iam.get_policy_version(PolicyArn=arn, VersionId="v6")["PolicyVersion"]["Document"]
        self.assertEqual(stored, json.loads(again["PolicyDocument"]))

        amazon = "arn:aws:iam::aws:policy/AmazonS3FullAccess"
        stored = self.iam.get_policy_version(PolicyArn=amazon, VersionId="v1")["PolicyVersion"]["Document"]
        self.assertEqual(stored["Statement"][0]["Action"], ["s3:*"])
        self.assertRefused("AccessDenied", self.iam.delete_policy, PolicyArn=amazon)

    def test_sizes_and_bad_input(self):
        buckets = [statement("Allow", "s3:*", f"bucket-{n}", f"bucket-{n}/*") for n in range(90)]
        self.assertGreater(len(policy(*buckets).replace(" ", "")), 9000)
        client = self.service("s3", *self.user("many", *buckets))
        client.create_bucket(Bucket="bucket-89")
        arns = [self.create(f"large-{n}", *buckets) for n in range(21)]
        for arn in arns[:20]:
            self.iam.attach_user_policy(UserName="many", PolicyArn=arn)
        client.put_object(Bucket="bucket-89", Key="o")
        self.assertRefused("LimitExceeded", self.iam.attach_user_policy, UserName="many", PolicyArn=arns[20])
        for code, name, document in (
            ("LimitExceeded", "larger", policy(*buckets * 2)),
            ("EntityAlreadyExists", "LARGE-0", policy(buckets[0])),
            ("ValidationError", "a/b", policy(buckets[0])),
            ("MalformedPolicyDocument", "broken", "{}"),
            ("MalformedPolicyDocument", "typo", policy(statement("Allow", "s3:*", "b/${typo.example:sub}"))),
        ):
            self.assertRefused(code, self.iam.create_policy, PolicyName=name, PolicyDocument=document)

    def test_nobody_binds_an_owner_through_a_shared_policy(self):
        ringfort("user", "create", "--data", self.store.data, "admin:owner", "--key", "k", "--role", ".admin")
        arn = self.create("of-owner", statement("Deny", "s3:DeleteBucket"))
        self.iam.attach_user_policy(UserName="owner", PolicyArn=arn)
        manager = self.service("iam", *self.user("manager", statement("Allow", "iam:*")))
        change = {"PolicyArn": arn, "PolicyDocument": policy(statement("Deny", "*")), "SetAsDefault": True}
        self.assertRefused("AccessDenied", manager.create_policy_version, **change)
