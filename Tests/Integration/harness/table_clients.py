"""Checks and extends a table of Delta Lake or Iceberg, in .build/tables: `table_clients.py KIND BUCKET [COMMITS]`.

Each commit adds the next batch of numbers. It prints the number of batches at its start and after each commit.
"""

import os
import sys

import deltalake
import pyarrow
from pyiceberg.catalog.memory import InMemoryCatalog
from pyiceberg.io.pyarrow import PyArrowFileIO

BATCH = 100
SCHEMA = pyarrow.schema([("n", pyarrow.int64())])
# The bucket that Iceberg's metadata names.
ORIGINAL = "iceberg"


class Delta:
    def __init__(self, bucket):
        self.url = f"s3://{bucket}/table"
        self.options = {"allow_http": "true"}
        if not deltalake.DeltaTable.is_deltatable(self.url, self.options):
            deltalake.DeltaTable.create(self.url, SCHEMA, storage_options=self.options)
        self.table = deltalake.DeltaTable(self.url, storage_options=self.options)

    def read(self):
        return self.table.to_pyarrow_table()

    def append(self, rows):
        deltalake.write_deltalake(self.table, rows, mode="append")

    def compact(self):
        self.table.optimize.compact()
        self.table.create_checkpoint()
        self.table.vacuum(retention_hours=0, enforce_retention_duration=False, dry_run=False)


class MappedIO(PyArrowFileIO):
    """Finds the original bucket's paths in another."""

    @staticmethod
    def parse_location(location, *rest):
        mapped = location.replace(f"s3://{ORIGINAL}/", f"s3://{sys.argv[2]}/")
        return PyArrowFileIO.parse_location(mapped, *rest)


class Iceberg:
    def __init__(self, bucket):
        options = {
            "s3.endpoint": os.environ["AWS_ENDPOINT_URL"],
            "s3.region": os.environ["AWS_DEFAULT_REGION"],
            "py-io-impl": "__main__.MappedIO",
        }
        catalog = InMemoryCatalog("own", warehouse=f"s3://{ORIGINAL}/tables", **options)
        catalog.create_namespace("db")
        folder = pyarrow.fs.FileSelector(f"{bucket}/tables/db/table/metadata", allow_not_found=True)
        files = MappedIO(options).fs_by_scheme("s3", bucket).get_file_info(folder)
        if newest := max((file.path for file in files if file.path.endswith(".metadata.json")), default=None):
            self.table = catalog.register_table("db.table", f"s3://{newest}")
        else:
            cleans = {"write.metadata.delete-after-commit.enabled": "true", "write.metadata.previous-versions-max": "1"}
            self.table = catalog.create_table("db.table", SCHEMA, properties=cleans)

    def read(self):
        return self.table.scan().to_arrow()

    def append(self, rows):
        self.table.append(rows)

    def compact(self):
        replaced = [task.file.file_path for task in self.table.scan().plan_files()]
        self.table.overwrite(self.read())
        for path in replaced:
            self.table.io.delete(path)


def main(kind, bucket, commits=0):
    table = {"delta": Delta, "iceberg": Iceberg}[kind](bucket)
    numbers = sorted(table.read()["n"].to_pylist())
    first = len(numbers) // BATCH
    assert numbers == list(range(first * BATCH)), "the table has no whole number of batches"
    print(first, flush=True)
    for batch in range(first, first + int(commits)):
        table.append(pyarrow.table({"n": range(batch * BATCH, (batch + 1) * BATCH)}, SCHEMA))
        print(batch + 1, flush=True)
        if batch % 3 == 2:
            table.compact()


if __name__ == "__main__":
    main(*sys.argv[1:])
    # Arrow's threads can abort the interpreter while it shuts down.
    os._exit(0)
