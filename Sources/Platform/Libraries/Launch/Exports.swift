// Every client here works through a `CloudSession`.
@_exported public import Login
