internal import Access
private import Glibc

/// What a client says in all its requests of a day before the signature itself: `AWS4-HMAC-SHA256 Credential=..., SignedHeaders=..., Signature=`.
///
/// It is taken apart once; a further request with the same line only needs its digests. Nothing is accepted here that `S3Signature` would refuse, and
/// whatever is unusual is left to that. For one thread.
package final class SignedLine {
    /// The line.
    package let text: [UInt8]
    /// Names in lower case and in order, as they are signed.
    private let signedHeaders: [UInt8]
    /// Where each of them is in that.
    private let names: [Range<Int>]
    /// Which of them are the time and the promise of the body.
    private let dateIndex: Int
    private let payloadIndex: Int

    private var signer: DailySigner
    /// Of the request that was looked at last, in its canonical form.
    private var request: [UInt8] = []

    /// Digits of a signature.
    package static let signatureLength = 64

    /// - Parameters:
    ///   - authorization: the header.
    ///   - signature: what was made of it, and is right.
    ///   - secret: that it was made with.
    package init?(
        _ authorization: [UInt8], _ signature: S3Signature, secret: [UInt8], keys: SigningKeys
    ) {
        let line = authorization.dropLast(Self.signatureLength)
        guard !signature.isPresigned, line.suffix(10).elementsEqual("Signature="),
            line.starts(with: "AWS4-HMAC-SHA256 "),
            let signedHeaders = AuthorizationParts(line.dropFirst(17)).signedHeaders
        else { return nil }
        let names = signedHeaders.parts(separatedBy: UInt8(ascii: ";"))
        guard names.contains(where: { $0.elementsEqual("host") }),
            let dateIndex = names.firstIndex(where: { $0.elementsEqual("x-amz-date") }),
            let payloadIndex = names.firstIndex(where: { $0.elementsEqual("x-amz-content-sha256") }),
            let signer = DailySigner(signature, secret: secret, keys: keys)
        else { return nil }
        text = Array(line)
        self.signedHeaders = Array(signedHeaders)
        let start = signedHeaders.startIndex
        self.names = names.map { $0.startIndex - start..<$0.endIndex - start }
        self.dateIndex = dateIndex
        self.payloadIndex = payloadIndex
        self.signer = signer
    }

    /// What a request with a right signature says of its body; `nil` where `S3Signature` has to decide.
    ///
    /// - Parameters:
    ///   - path: as it came, with the query if there is one.
    ///   - provided: the digits behind the line.
    ///   - now: seconds since 1970.
    ///   - fields: calls what it is given with name and value of each header. The bytes stay until this returns.
    package func payload(
        method: UnsafeRawBufferPointer, path: UnsafeRawBufferPointer, provided: UnsafeRawBufferPointer, now: UInt64,
        fields: ((_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Void) -> Void
    ) -> PayloadPromise? {
        withUnsafeTemporaryAllocation(of: UnsafeRawBufferPointer?.self, capacity: names.count) { values in
            values.initialize(repeating: nil)
            guard collect(fields, into: values), let date = values[dateIndex], let promised = values[payloadIndex],
                let time = signer.seconds(date), (time - Int64(clamping: now)).magnitude <= SigningTime.allowedSkew,
                let payload = Self.promise(promised), write(method, path, values, promised),
                signer.isRight(provided, of: request, at: date)
            else { return nil }
            return payload
        }
    }

    /// Finds the signed headers. False when one is there twice, or one that has to be signed is not.
    private func collect(
        _ fields: ((UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Void) -> Void,
        into values: UnsafeMutableBufferPointer<UnsafeRawBufferPointer?>
    ) -> Bool {
        var isUsual = true
        signedHeaders.withUnsafeBytes { signed in
            fields { name, value in
                for (index, range) in names.enumerated()
                where range.count == name.count && Self.isSame(name, UnsafeRawBufferPointer(rebasing: signed[range])) {
                    if values[index] != nil { isUsual = false }
                    values[index] = value
                    return
                }
                if Self.isSame(name.prefix(6), "x-amz-") || Self.isSame(name[...], "host") { isUsual = false }
            }
        }
        return isUsual
    }

    /// Writes the request down in its canonical form. False where values are not signed as they come.
    private func write(
        _ method: UnsafeRawBufferPointer, _ path: UnsafeRawBufferPointer,
        _ values: UnsafeMutableBufferPointer<UnsafeRawBufferPointer?>, _ promised: UnsafeRawBufferPointer
    ) -> Bool {
        request.removeAll(keepingCapacity: true)
        request.append(contentsOf: method)
        request.append(10)
        guard write(target: path) else { return false }
        request.append(10)
        return signedHeaders.withUnsafeBytes { signed in
            for (index, name) in names.enumerated() {
                guard let value = values[index], Self.isPlain(value: value) else { return false }
                request.append(contentsOf: UnsafeRawBufferPointer(rebasing: signed[name]))
                request.append(UInt8(ascii: ":"))
                request.append(contentsOf: value)
                request.append(10)
            }
            request.append(10)
            request.append(contentsOf: signed)
            request.append(10)
            request.append(contentsOf: promised)
            return true
        }
    }

    /// Writes the lines of the path and of the query. False if the query may have a signature or a token of its own.
    private func write(target: UnsafeRawBufferPointer) -> Bool {
        guard !Self.isPlain(path: target) else {
            request.append(contentsOf: target)
            request.append(10)
            return true
        }
        let bytes = Array(target)
        let end = bytes.firstIndex(of: UInt8(ascii: "?")) ?? bytes.count
        let query = QueryFields(bytes[end...].dropFirst())
        guard query.fields.allSatisfy({ Self.isOrdinary(parameter: $0.name) }) else { return false }
        _ = CanonicalRequest.append(bytes[..<end], query, isNormalized: true, to: &request)
        return true
    }

    /// The parameters of signatures and tokens begin with a capital letter or with `x-amz-`, perhaps escaped.
    private static func isOrdinary(parameter name: ArraySlice<UInt8>) -> Bool {
        guard let first = name.first, first &- 97 < 26 else { return false }
        return name.withUnsafeBytes { isPlain(path: $0) && !isSame($0.prefix(6), "x-amz-") }
    }

    /// Of no bytes, which most requests have.
    private static let nothing = ByteText.hex(DigestAlgorithm.sha256.digest(of: []))

    private static func promise(_ text: UnsafeRawBufferPointer) -> PayloadPromise? {
        let isOfNothing = nothing.withUnsafeBytes { nothing in
            nothing.count == text.count && memcmp(nothing.baseAddress!, text.baseAddress!, text.count) == 0
        }
        if isOfNothing { return .sha256(nothing) }
        if text.count == 64, text.allSatisfy({ $0 &- 48 < 10 || ($0 | 32) &- 97 < 6 }) { return .sha256(Array(text)) }
        return text.elementsEqual(PayloadPromise.unsignedText) ? .unsigned : nil
    }

    /// Whether a path is signed as it comes, and has no query.
    static func isPlain(path: UnsafeRawBufferPointer) -> Bool {
        path.allSatisfy { byte in
            (byte | 32) &- 97 < 26 || byte &- 45 < 13 || byte == UInt8(ascii: "_") || byte == UInt8(ascii: "~")
        }
    }

    /// Whether a value is signed as it comes: no more than one blank in a row.
    static func isPlain(value: UnsafeRawBufferPointer) -> Bool {
        var wasBlank = false
        for byte in value {
            if byte == 9 || byte == 32 && wasBlank { return false }
            wasBlank = byte == 32
        }
        return true
    }

    /// - Parameter lower: in lower case.
    private static func isSame(_ name: UnsafeRawBufferPointer, _ lower: UnsafeRawBufferPointer) -> Bool {
        for index in 0..<name.count {
            let byte = name[index]
            guard (byte &- 65 < 26 ? byte | 32 : byte) == lower[index] else { return false }
        }
        return true
    }

    static func isSame(_ name: Slice<UnsafeRawBufferPointer>, _ lower: StaticString) -> Bool {
        name.count == lower.utf8CodeUnitCount
            && isSame(
                UnsafeRawBufferPointer(rebasing: name),
                UnsafeRawBufferPointer(start: lower.utf8Start, count: lower.utf8CodeUnitCount))
    }
}
