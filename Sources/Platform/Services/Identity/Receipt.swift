/// What somebody has shown of himself who has to show more (multi-factor authentication).
struct Receipt {
    var user: String
    var methods: Set<Token.Method>
    /// Seconds since 1970.
    var expires: Int64
    var issued: Int64 { expires - Self.lifetime }

    /// Seconds that he has for the rest.
    static let lifetime: Int64 = 300
    /// No token begins so.
    private static let mark = MessagePack.string("receipt")

    init(user: String, methods: Set<Token.Method>, expires: Int64) {
        self.user = user
        self.methods = methods
        self.expires = expires
    }

    /// `nil` for what is none, or not good any more.
    init?(_ text: String, _ keys: FernetKeys, now: Int64) {
        guard let (message, _) = keys.open(text.utf8, now: now), case .array(let fields)? = MessagePack(message),
            fields.count == 4, fields[0] == Self.mark, case .string(let user) = fields[1],
            case .integer(let bits) = fields[2], case .integer(let expires) = fields[3], now < expires
        else { return nil }
        self.init(user: user, methods: Set(Token.Method.allCases.filter { bits & $0.bit != 0 }), expires: expires)
    }

    func sealed(by keys: FernetKeys, now: Int64) throws -> String {
        let bits = methods.reduce(0) { $0 | $1.bit }
        return try keys.seal(
            MessagePack.array([Self.mark, .string(user), .integer(bits), .integer(expires)]).encoded, now: now)
    }
}
