// Ring files and builders have JSON values in their interface.
@_exported public import JSON
