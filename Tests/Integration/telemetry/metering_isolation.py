"""Tests that the ids which one project chooses touch nothing of another. MetricTests runs them on its node."""

import uuid

from harness.metering_api import START, V1
from harness.ringfort import call
from harness.waiting import eventually


def measured(user, name):
    """Creates a resource with one measure and two revisions."""
    user("POST", f"{V1}/resource/generic", {"id": name, "metrics": {"heat": {"archive_policy_name": "low"}}})
    made = user("PATCH", f"{V1}/resource/generic/{name}", {"user_id": "somebody"})
    user.add(made["metrics"]["heat"], [(START, 42)])
    return made


def collected(user, kind, name):
    path = f"{V1}/resource/{kind}/{name}"
    eventually(lambda: user.status("GET", path) == 200, f"the {kind} is metered", 180)
    return user("GET", path)


class ChosenIdTests:
    def assert_whole(self, user, name):
        """What `measured` has made is there, under the name that it was given."""
        path = f"{V1}/resource/generic/{name}"
        shown = user("GET", path)
        self.assertEqual(user.read(shown["metrics"]["heat"]), [(START, 42)])
        revisions = [(one["id"], one["user_id"]) for one in user("GET", f"{path}/history")]
        self.assertEqual(revisions, [(shown["id"], None), (shown["id"], "somebody")])
        point = [{"timestamp": START, "value": 42}]
        user("POST", f"{V1}/batch/resources/metrics/measures", {name: {"heat": point}})

    def test_an_image_and_a_resource_with_one_id_are_both_kept(self):
        owner, other = self.api.new_user(), self.api.new_user()
        taken = measured(owner, "boiler")["id"]
        other.public_image(id=taken, visibility="private")
        eventually(lambda: collected(other, "image", taken)["metrics"], "the image's size is recorded")
        image = collected(other, "image", taken)
        self.assertEqual((image["original_resource_id"], image["project_id"]), (taken, other.project))
        self.assertEqual(other.read(image["metrics"]["image.size"])[-1][1], 4096)
        self.assertEqual(owner.status("GET", f"{V1}/resource/generic/{image['id']}"), 404)
        other("DELETE", f"/image/v2/images/{taken}")
        eventually(lambda: collected(other, "image", taken)["ended_at"], "the image ends")
        self.assertIsNone(owner("GET", f"{V1}/resource/generic/{taken}")["ended_at"])
        self.assert_whole(owner, "boiler")

    def test_the_id_of_a_name_cannot_be_taken_beforehand(self):
        other = self.api.new_user()
        for owner in (self.api.new_user(), self.api):
            predicted = owner("POST", f"{V1}/resource/generic", {"id": "pump"})["id"]
            owner("DELETE", f"{V1}/resource/generic/pump")
            measured(other, predicted)
            self.assertEqual(owner.status("DELETE", f"{V1}/resource/generic/pump"), 404)
            self.assertNotEqual(measured(owner, "pump")["id"], predicted)
            self.assertEqual(owner.status("POST", f"{V1}/resource/generic", {"id": "pump"}), 409)
            self.assert_whole(owner, "pump")
            self.assert_whole(other, predicted)

    def test_the_object_store_is_sampled_although_others_have_taken_the_ids(self):
        """An account's resource has the id of its project, which others can know before it is first sampled."""
        first, second, third, other = (self.api.new_user() for _ in range(4))
        measured(third, third.project)
        measured(other, first.project)
        image = other("POST", "/image/v2/images", {"id": str(uuid.UUID(second.project))})["id"]
        collected(other, "image", image)
        for user in (first, second, third):
            for path, body in (("c", None), ("c/a", b"x" * 1000)):
                response = call(
                    self.store.port, "PUT", f"/v1/AUTH_{user.project}/{path}", body, {"X-Auth-Token": user.token}
                )
                self.assertEqual(response.status, 201)
        for user in (first, second, third):
            eventually(lambda user=user: user.usage().get(("objects", "")), "the account is sampled", 180)
            account = collected(user, "swift_account", user.project)
            self.assertEqual(account["id"], str(uuid.UUID(user.project)))
            self.assertEqual(user.read(account["metrics"]["storage.objects.size"], "aggregation=last")[-1][1], 1000)
            self.assertNotIn("heat", account["metrics"])
            self.assertEqual(other.status("GET", f"{V1}/resource/swift_account/{user.project}"), 404)
        self.assert_whole(other, first.project)
        self.assert_whole(third, third.project)
        self.assertEqual(collected(other, "image", image)["project_id"], other.project)
