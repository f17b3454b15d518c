// Tokens, keys and signatures have these types in their interface.
@_exported public import Cryptography
@_exported public import Encoding
