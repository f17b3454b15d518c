"""Groups, roles and managed policies, and what accounts give each other."""
# run.py: level=test part=s3

from harness.ringfort import call, ringfort
from harness.s3 import Bucket
from access.test_iam import IAMTestCase, policy, statement

READ_ONLY = "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"


class PrincipalTestCase(IAMTestCase):
    def stranger(self, account):
        """How the owner of another account signs."""
        ringfort("user", "create", "--data", self.store.data, f"{account}:{account}", "--key", "k", "--role", ".admin")
        # With that the store reads its users at once.
        self.iam.create_user(UserName=f"after-{account}")
        return f"{account}:{account}", "k"

    def bucket_of(self, key):
        return Bucket(self.service("s3", *key), self.name)


class GroupTests(PrincipalTestCase):
    def test_members_have_its_policies(self):
        bucket = self.bucket_of(self.user("ann"))
        self.iam.create_group(GroupName="Readers")
        self.iam.attach_group_policy(GroupName="readers", PolicyArn=READ_ONLY)
        self.assertRefused("AccessDenied", bucket.list_objects_v2)
        self.iam.add_user_to_group(GroupName="Readers", UserName="ann")
        self.iam.update_group(GroupName="Readers", NewGroupName="staff")
        self.store.stop()
        self.store.start()
        bucket.list_objects_v2()
        self.assertRefused("AccessDenied", bucket.put_object, Key="o")
        self.assertEqual([user["UserName"] for user in self.iam.get_group(GroupName="staff")["Users"]], ["ann"])
        self.assertRefused("DeleteConflict", self.iam.delete_group, GroupName="staff")
        self.iam.remove_user_from_group(GroupName="staff", UserName="ann")
        self.assertRefused("AccessDenied", bucket.list_objects_v2)

    def test_each_has_a_folder_of_his_name(self):
        bucket = self.bucket_of(self.user("bob"))
        own = {**statement("Allow", "s3:ListBucket"), "Condition": {"StringLike": {"s3:prefix": "${aws:username}/*"}}}
        self.iam.create_group(GroupName="homes")
        self.iam.put_group_policy(GroupName="homes", PolicyName="p", PolicyDocument=policy(own))
        self.iam.add_user_to_group(GroupName="homes", UserName="bob")
        bucket.list_objects_v2(Prefix="bob/")
        self.assertRefused("AccessDenied", bucket.list_objects_v2, Prefix="ann/")

    def test_nobody_binds_an_owner_through_his_group(self):
        ringfort("user", "create", "--data", self.store.data, "admin:boss", "--key", "k", "--role", ".admin")
        iam = self.service("iam", *self.user("clerk", statement("Allow", "iam:*")))
        self.iam.create_group(GroupName="bosses")
        change = {"GroupName": "bosses", "PolicyName": "p", "PolicyDocument": policy(statement("Deny", "s3:*"))}
        iam.put_group_policy(**change)
        self.iam.add_user_to_group(GroupName="bosses", UserName="boss")
        self.assertRefused("AccessDenied", iam.put_group_policy, **change)

    def test_a_group_is_no_user(self):
        self.iam.create_group(GroupName="g")
        self.assertRefused("NoSuchEntity", self.iam.create_access_key, UserName="group/g")
        self.assertRefused("ValidationError", self.iam.create_user, UserName="role/r")
        self.assertNotIn("group/", ringfort("user", "list", "--data", self.store.data).stdout)


class RoleTests(PrincipalTestCase):
    def role(self, name, principal, **more):
        trust = {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": principal}, **more}
        return self.iam.create_role(RoleName=name, Path="/staff/", AssumeRolePolicyDocument=policy(trust))["Role"]["Arn"]

    def assume(self, key, role, **more):
        pair = self.service("sts", *key).assume_role(RoleArn=role, RoleSessionName="test", **more)["Credentials"]
        return pair["AccessKeyId"], pair["SecretAccessKey"], pair["SessionToken"]

    def test_another_account_acts_as_it(self):
        key = self.stranger("auditors")
        role = self.role("audit", "AUTH_auditors", Condition={"StringEquals": {"sts:ExternalId": "42"}})
        self.assertRefused("AccessDenied", self.assume, key=key, role=role)
        self.assertRefused("AccessDenied", self.assume, key=self.stranger("others"), role=role, ExternalId="42")
        self.assertRefused("ValidationError", self.assume, key=key, role=role, ExternalId="42", DurationSeconds=7200)
        bucket = self.bucket_of(self.assume(key, role, ExternalId="42"))
        self.assertRefused("AccessDenied", bucket.list_objects_v2)
        self.bucket.put_bucket_policy(Policy=policy({**statement("Allow", "s3:ListBucket"), "Principal": {"AWS": role}}))
        bucket.list_objects_v2()
        self.assertRefused("AccessDenied", self.bucket_of(self.user("audit")).list_objects_v2)
        self.iam.delete_role(RoleName="audit")
        self.role("audit", "AUTH_others")
        self.assertRefused("ExpiredToken", bucket.list_objects_v2)

    def test_policies_that_would_not_do_what_they_say_are_refused(self):
        for principal in ("AUTH_ghost", "arn:aws:iam::AUTH_admin:user/ghost"):
            self.assertRefused("MalformedPolicyDocument", self.role, name="r", principal=principal)
            denial = {**statement("Deny", "s3:*"), "Principal": {"AWS": principal}}
            self.assertRefused("MalformedPolicy", self.bucket.put_bucket_policy, Policy=policy(denial))
        self.role("r", "AUTH_admin")
        denial = {**statement("Deny", "*"), "Condition": {"StringEquals": {"aws:RequestTag/team": "web"}}}
        self.assertRefused("MalformedPolicyDocument", self.iam.put_role_policy, RoleName="r", PolicyName="p", PolicyDocument=policy(denial))

    def test_sessions_can_be_denied_by_their_time_of_issue(self):
        role = self.role("dated", "AUTH_admin")
        self.iam.attach_role_policy(RoleName="dated", PolicyArn=READ_ONLY)
        key = self.user("di", {"Effect": "Allow", "Action": "sts:AssumeRole", "Resource": role})
        bucket = self.bucket_of(self.assume(key, role))

        def deny_before(year):
            denial = statement("Deny", "*") | {"Condition": {"DateLessThan": {"aws:TokenIssueTime": f"{year}-01-01"}}}
            self.iam.put_role_policy(RoleName="dated", PolicyName="p", PolicyDocument=policy(denial))

        deny_before(2020)
        bucket.list_objects_v2()
        deny_before(2200)
        self.assertRefused("AccessDenied", bucket.list_objects_v2)

    def test_the_short_name_of_an_account_will_do_in_arns(self):
        role = self.role("short", "AUTH_admin").replace("AUTH_", "")
        self.iam.attach_role_policy(RoleName="short", PolicyArn=READ_ONLY)
        key = self.user("cy", {"Effect": "Allow", "Action": "sts:AssumeRole", "Resource": role})
        self.bucket_of(self.assume(key, role)).list_objects_v2()

    def test_a_denial_knows_the_short_name_of_an_account(self):
        named, other = (self.bucket_of(self.user(name, statement("Allow", "s3:*"))) for name in ("dee", "eve"))
        for operator, denied, spared in (("ArnEquals", named, other), ("ArnNotEquals", other, named)):
            condition = {operator: {"aws:PrincipalArn": "arn:aws:iam::admin:user/dee"}}
            denial = {**statement("Deny", "s3:PutObject"), "Principal": "*", "Condition": condition}
            self.bucket.put_bucket_policy(Policy=policy(denial))
            self.assertRefused("AccessDenied", denied.put_object, Key="o")
            spared.put_object(Key="o")

    def test_who_of_a_trusted_account_may(self):
        role = self.role("all", "AUTH_admin")
        self.iam.attach_role_policy(RoleName="all", PolicyArn="arn:aws:iam::aws:policy/AdministratorAccess")
        self.assertRefused("AccessDenied", self.assume, key=self.user("ann"), role=role)
        key = self.user("bob", statement("Allow", "sts:AssumeRole"))
        limited = self.bucket_of(self.assume(key, role, PolicyArns=[{"arn": READ_ONLY}]))
        limited.list_objects_v2()
        self.assertRefused("AccessDenied", limited.put_object, Key="o")
        session = self.assume(key, role)
        self.bucket_of(session).put_object(Key="o")
        denial = {**statement("Deny", "s3:PutObject"), "Principal": "*", "Condition": {"ArnEquals": {"aws:PrincipalArn": role}}}
        self.bucket.put_bucket_policy(Policy=policy(denial))
        self.assertRefused("AccessDenied", self.bucket_of(session).put_object, Key="o")
        self.assertRefused("NoSuchEntity", self.service("iam", *session).create_access_key)


class GrantTests(PrincipalTestCase):
    def test_users_have_what_their_account_is_given_and_lets_them(self):
        owner = self.stranger("givers")
        given = Bucket(self.service("s3", *owner), "given")
        given.create_bucket()
        allowed, plain = (Bucket(self.service("s3", *key), "given") for key in (self.user("ann", statement("Allow", "s3:*")), self.user("bob")))
        self.assertRefused("AccessDenied", allowed.list_objects_v2)
        self.assertRefused("UnresolvableGrantByEmailAddress", given.put_bucket_acl, GrantRead="emailAddress=Admin@example.com")
        ringfort("settings", "set", "--data", self.store.data, "s3.emails", "admin@example.com=admin")
        given.put_bucket_acl(GrantRead="emailAddress=Admin@example.com")
        allowed.list_objects_v2()
        self.assertRefused("AccessDenied", allowed.put_object, Key="o")
        given.put_bucket_policy(Policy=policy({**statement("Allow", "s3:*"), "Principal": {"AWS": "arn:aws:iam::AUTH_admin:user/bob"}}))
        self.assertRefused("AccessDenied", plain.list_objects_v2)

    def test_the_current_version_is_copied_by_who_may_read_it(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.put("o", b"public", ACL="public-read")
        other = Bucket(self.service("s3", *self.stranger("copiers")), "copies")
        other.create_bucket()
        other.copy_object(Key="o", CopySource=f"{self.name}/o")
        self.put("o", b"private")
        self.assertRefused("AccessDenied", other.copy_object, Key="o", CopySource=f"{self.name}/o")
        self.assertEqual(other.get_object(Key="o")["Body"].read(), b"public")

    def test_an_owner_shuts_himself_out_if_he_says_so(self):
        denial = policy({**statement("Deny", "s3:*BucketPolicy"), "Principal": "*"})
        self.bucket.put_bucket_policy(Policy=denial)
        self.bucket.put_bucket_policy(Policy=denial, ConfirmRemoveSelfBucketAccess=True)
        self.assertRefused("AccessDenied", self.bucket.delete_bucket_policy)

    def test_nobody_lists_buckets_without_a_key(self):
        self.assertIn(b"<Code>AccessDenied<", call(self.store.port, "GET", "/").body)
