internal import CCrypto
internal import Glibc

extension ServerIdentity {
    /// Returns when the first certificate of a PEM chain expires, in seconds since 1970; `nil` if there is none.
    package static func expiry(ofChain chain: [UInt8]) -> Int64? {
        chain.withUnsafeBytes { bytes -> Int64? in
            guard let source = BIO_new_mem_buf(bytes.baseAddress, Int32(clamping: bytes.count)) else { return nil }
            defer {
                BIO_free(source)
                ERR_clear_error()
            }
            guard let certificate = PEM_read_bio_X509(source, nil, nil, nil) else { return nil }
            defer { X509_free(certificate) }
            var time = tm()
            guard ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) == 1 else { return nil }
            return Int64(timegm(&time))
        }
    }
}
