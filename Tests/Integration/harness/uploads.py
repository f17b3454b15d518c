"""Multipart uploads."""

# No part but the last may be smaller.
PART = 5 << 20


class Upload:
    """An object that is sent in parts."""

    def __init__(self, bucket, key, **options):
        self.bucket = bucket
        self.named = {"Key": key, "UploadId": bucket.create_multipart_upload(Key=key, **options)["UploadId"]}
        self.parts = {}

    def send(self, number, body):
        answer = self.bucket.upload_part(PartNumber=number, Body=body, **self.named)
        self.parts[number] = answer["ETag"]

    def complete(self, parts=None, **options):
        parts = sorted(self.parts.items()) if parts is None else parts
        listed = [{"PartNumber": number, "ETag": etag} for number, etag in parts]
        return self.bucket.complete_multipart_upload(MultipartUpload={"Parts": listed}, **self.named, **options)
