// A service's code uses these everywhere, as parts of the kit.
@_exported public import Dates
@_exported public import Encoding
@_exported public import Faults
@_exported public import JSON
@_exported public import Monitoring
@_exported public import RemoteCalls
