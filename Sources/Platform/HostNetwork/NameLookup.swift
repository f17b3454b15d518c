/// What a host's name server does with a guest's query.
package enum NameLookup: Sendable {
    /// Responds with the addresses of a port's name or, for a reverse name, the name of the address.
    case records([String])
    /// The name is in the cloud's own domain, and no port has it.
    case noSuchName
    /// Passes the query to the host's resolvers.
    case forward
    /// Passes it to the name servers of the guest's subnet: to those on its network, or else to those outside.
    case forwardToOwn(onNetwork: [String], outside: [String])
    /// The network is isolated, or is not known.
    case refuse
}
