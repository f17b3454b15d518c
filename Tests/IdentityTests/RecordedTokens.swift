/// Tokens that an identity provider has signed, recorded. Its private keys are gone. All say that Jane is in the groups `staff` and `guests`.
enum RecordedTokens {
    /// The public keys, and one that is none.
    static let keys =
        #"{"keys": [{"kty": "RSA", "kid": "r", "use": "sig", "alg": "RS256", "n": "4ETZZA8XF4nz31FLAiPWFu2pNPquqLGMw7eBaRVt0R7xtFREJV9iK20IjuzwY2aYDVVF-8FGAAT1kiUm4HB5wxZf2yUzBr13A6IO7KwrENRXmBks_TPK6NhO0FTjkB3F_WcFDwcSO9zhTmwWtKUUCBmot0mMp3NgbQ47DLxL1mhJC00pyx72Sfjjm1xjIk3rIjI5NNqrC0dRfLcRcTwIIEr52xLevu64OkkTdpc_A0onDX57aXI32WS1DcLayp1-dj0LqyMqKOaEOhPcFr9pA4nyhEU2qx1-WeOCMfayAn6xawI9EruleeOm5XodCzy5A4aT7_x9dhRcxoWxvLpkZQ", "e": "AQAB"}, {"kty": "EC", "kid": "e", "crv": "P-256", "x": "fbMEGRWZv7yWFPOHgU43eZRL25DrogsgWPFGv2rmqJU", "y": "2dKL64hs45UZoBu4gEzsCAMuZRpUMB2yk4i2D9fL2JA"}, {"kty": "oct", "k": "c2VjcmV0"}]}"#
    /// By RS256.
    static let rsa =
        "eyJhbGciOiAiUlMyNTYiLCAia2lkIjogInIifQ.eyJpc3MiOiAiaHR0cHM6Ly9sb2dpbi5leGFtcGxlLm9yZyIsICJzdWIiOiAiMjQ4Mjg5NzYxMDAxIiwgImF1ZCI6IFsiY2xvdWQiLCAib3RoZXIiXSwgImV4cCI6IDQxMDI0NDQ4MDAsICJwcmVmZXJyZWRfdXNlcm5hbWUiOiAiamFuZSIsICJlbWFpbCI6ICJqYW5lQGV4YW1wbGUub3JnIiwgImdyb3VwcyI6IFsic3RhZmYiLCAiZ3Vlc3RzIl19.ZpzqqSHgApmK530g_pDBHZlL3NSbz1jICsAYv_JR9QZPuwdL4NjJR6wcoud17xytCEoN0lvrTwMMgAY3ECnw36JmqaXyudKm2dGZR8VVW9QXDckCQGxzn-qdxFDUeU54CpBIO3IrJX5GZPcXmrnfKaM6SNFQxBp5qzXJss368-m85PxRIm-K3j8SUMXhgnrj14nFFPVOXdsEoBir1IzjNUlQQu1ENvuTColirlm1V6N-ghSapxjj3U8iIu2Ugiuv6DSWFR0qEgqBwuV9pt02ZhoQ3tg6iIJSfu9k5sQyzyh8RVazHZEh_kPvs_GoNOFE2wRQIJ99v62sh9mKq0wBeg"
    /// By ES256.
    static let elliptic =
        "eyJhbGciOiAiRVMyNTYiLCAia2lkIjogImUifQ.eyJpc3MiOiAiaHR0cHM6Ly9sb2dpbi5leGFtcGxlLm9yZyIsICJzdWIiOiAiMjQ4Mjg5NzYxMDAxIiwgImF1ZCI6IFsiY2xvdWQiLCAib3RoZXIiXSwgImV4cCI6IDQxMDI0NDQ4MDAsICJwcmVmZXJyZWRfdXNlcm5hbWUiOiAiamFuZSIsICJlbWFpbCI6ICJqYW5lQGV4YW1wbGUub3JnIiwgImdyb3VwcyI6IFsic3RhZmYiLCAiZ3Vlc3RzIl19.HfTctEvlJtvl9HlCXjXJ-jF-bj5md5F7whw_QngBcfwUlzf1Y46AAnJaM-gQvGmL9Vfd4juWUwzoN3K6XlS5pQ"
    /// For another audience.
    static let ofOthers =
        "eyJhbGciOiAiRVMyNTYiLCAia2lkIjogImUifQ.eyJpc3MiOiAiaHR0cHM6Ly9sb2dpbi5leGFtcGxlLm9yZyIsICJzdWIiOiAiMjQ4Mjg5NzYxMDAxIiwgImF1ZCI6ICJvdGhlciIsICJleHAiOiA0MTAyNDQ0ODAwLCAicHJlZmVycmVkX3VzZXJuYW1lIjogImphbmUiLCAiZW1haWwiOiAiamFuZUBleGFtcGxlLm9yZyIsICJncm91cHMiOiBbInN0YWZmIiwgImd1ZXN0cyJdfQ.vKlKxxH2Pm_2khW7TsH-f50XuVysc_wEgZit3vxjdjmbWvwTZGOL3CbEqqVaf-VReH4-pFjHkVY20BaJkN2_PA"
    /// From 2001.
    static let expired =
        "eyJhbGciOiAiRVMyNTYiLCAia2lkIjogImUifQ.eyJpc3MiOiAiaHR0cHM6Ly9sb2dpbi5leGFtcGxlLm9yZyIsICJzdWIiOiAiMjQ4Mjg5NzYxMDAxIiwgImF1ZCI6IFsiY2xvdWQiLCAib3RoZXIiXSwgImV4cCI6IDEwMDAwMDAwMDAsICJwcmVmZXJyZWRfdXNlcm5hbWUiOiAiamFuZSIsICJlbWFpbCI6ICJqYW5lQGV4YW1wbGUub3JnIiwgImdyb3VwcyI6IFsic3RhZmYiLCAiZ3Vlc3RzIl19.xyHhngyy68C7Mc_OtORn4wyXsZZ9cB8FMGnxdkzrgZ587rudTMcncvevTnkUoKlSnp51mn8zLr_MWjWm7Re8pA"
    /// Of another issuer.
    static let foreign =
        "eyJhbGciOiAiRVMyNTYiLCAia2lkIjogImUifQ.eyJpc3MiOiAiaHR0cHM6Ly9ldmlsLmV4YW1wbGUub3JnIiwgInN1YiI6ICIyNDgyODk3NjEwMDEiLCAiYXVkIjogWyJjbG91ZCIsICJvdGhlciJdLCAiZXhwIjogNDEwMjQ0NDgwMCwgInByZWZlcnJlZF91c2VybmFtZSI6ICJqYW5lIiwgImVtYWlsIjogImphbmVAZXhhbXBsZS5vcmciLCAiZ3JvdXBzIjogWyJzdGFmZiIsICJndWVzdHMiXX0.wTOSOcQFjME06wJ01de0HBkQUAIkplUdAjtFyv8Is0Knqhfpd1qEesoMBsa0fCStRXPUp8XojzUr_O1sOL7ntQ"
}
