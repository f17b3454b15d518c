// S3 documents have these types in their interface.
@_exported public import XML
