internal import CRabbitMQ
internal import Glibc
internal import Synchronization

/// Where messages go to first; it has queues by keys.
package struct BrokerExchange: Hashable, Sendable {
    package let name: String
    /// To every queue of it, whatever the key; it is gone with the last one.
    package let isFanout: Bool
    /// Still there after the broker has started again.
    package let isDurable: Bool

    package init(_ name: String, isFanout: Bool = false, isDurable: Bool) {
        self.name = name
        self.isFanout = isFanout
        self.isDurable = isDurable
    }
}

/// The kinds of queue that an operator can choose between.
package enum BrokerQueueType: String, Sendable {
    case transient, durable, quorum
}

/// Where messages wait for those who take them.
package struct BrokerQueue: Sendable {
    package let name: String
    /// Which exchange fills it, besides the one that has all queues by their names, and with which key.
    package let source: (exchange: BrokerExchange, key: String)?
    /// Still there after the broker has started again.
    package let isDurable: Bool
    /// On several nodes of the broker.
    package let isReplicated: Bool
    /// It goes when nobody has used it for so long; nil: never.
    package let lifetime: Duration?

    package init(
        _ name: String, from source: (exchange: BrokerExchange, key: String)? = nil, isDurable: Bool,
        isReplicated: Bool = false, lifetime: Duration? = nil
    ) {
        self.name = name
        self.source = source
        self.isDurable = isDurable
        self.isReplicated = isReplicated
        self.lifetime = lifetime
    }
}

/// A message that has come, which is the receiver's once it is acknowledged. Until then the broker gives it to another one when the connection ends.
package struct BrokerDelivery: Sendable {
    let tag: UInt64
    /// `nil`: longer than it may be.
    package let body: [UInt8]?
}

extension BrokerConnection {
    /// Brokers that have refused a transient queue, as RabbitMQ does since 4.3. The refusal ends the connection, so
    /// later ones have to know.
    private static let durableOnly = Mutex<Set<BrokerAddress>>([])

    /// Makes an exchange, unless it is there. One that others have made in another way is used as it is.
    package func declare(_ exchange: BrokerExchange) throws(Failure) {
        guard !known.contains(exchange.name) else { return }
        try withNames([exchange.name, exchange.isFanout ? "fanout" : "topic"]) { names in
            amqp_exchange_declare(
                state, Self.channel, names[0], names[1], 0, exchange.isDurable ? 1 : 0, exchange.isFanout ? 1 : 0, 0,
                amqp_empty_table)
        }
        try settle()
        if !exchange.isFanout { known.insert(exchange.name) }
    }

    /// Makes a queue and lets its exchange fill it, unless that is so. One that others have made in another way is used as it is.
    ///
    /// If the broker refuses a transient queue, this throws, and the next attempt makes a durable one.
    package func declare(_ queue: BrokerQueue) throws(Failure) {
        let isDurable = queue.isDurable || Self.durableOnly.withLock { [address] in $0.contains(address) }
        if let source = queue.source { try declare(source.exchange) }
        var arguments: [amqp_table_entry_t] = []
        if queue.isReplicated {
            var value = amqp_field_value_t()
            value.kind = UInt8(ascii: "S")
            value.value.bytes = Self.bytes("quorum")
            arguments.append(amqp_table_entry_t(key: Self.bytes("x-queue-type"), value: value))
        }
        if let lifetime = queue.lifetime {
            var value = amqp_field_value_t()
            value.kind = UInt8(ascii: "l")
            value.value.i64 = Int64(lifetime / .milliseconds(1))
            arguments.append(amqp_table_entry_t(key: Self.bytes("x-expires"), value: value))
        }
        try withNames([queue.name]) { names in
            arguments.withUnsafeMutableBufferPointer { arguments in
                let table = amqp_table_t(num_entries: Int32(arguments.count), entries: arguments.baseAddress)
                amqp_queue_declare(state, Self.channel, names[0], 0, isDurable ? 1 : 0, 0, 0, table)
            }
        }
        do { try settle() } catch {
            // The reply code is only INTERNAL_ERROR; the text names the deprecated feature.
            guard case .broken(let reason) = error, reason.split(separator: "`").contains("transient_nonexcl_queues")
            else { throw error }
            Self.durableOnly.withLock { [address] in _ = $0.insert(address) }
            throw .broken("the broker refuses transient queues, so durable ones will be declared")
        }
        guard let source = queue.source else { return }
        try withNames([queue.name, source.exchange.name, source.key]) { names in
            amqp_queue_bind(state, Self.channel, names[0], names[1], names[2], amqp_empty_table)
        }
        try Self.check(amqp_get_rpc_reply(state))
    }

    /// The same for who sends many messages: the broker is asked the first time alone.
    package func declareOnce(_ queue: BrokerQueue) throws(Failure) {
        let names = [queue.name, queue.source?.exchange.name, queue.source?.key]
        guard !knownQueues.contains(names) else { return }
        try declare(queue)
        knownQueues.insert(names)
    }

    /// Removes a queue that nobody else is to use.
    package func delete(_ queue: BrokerQueue) throws(Failure) {
        try withNames([queue.name]) { names in amqp_queue_delete(state, Self.channel, names[0], 0, 0) }
        try Self.check(amqp_get_rpc_reply(state))
    }

    /// The broker closes the channel when something is there with other properties.
    private func settle() throws(Failure) {
        let reply = amqp_get_rpc_reply(state)
        guard reply.reply_type == AMQP_RESPONSE_SERVER_EXCEPTION, reply.reply.id == amqp_method_channel_closed,
            reply.reply.decoded?.load(as: amqp_channel_close_t.self).reply_code == UInt16(AMQP_PRECONDITION_FAILED)
        else { return try Self.check(reply) }
        try Self.check(amqp_agree_to_close_channel(state, Self.channel))
        try openChannel()
    }

    /// Has the messages of a queue sent to `receive`.
    ///
    /// - Parameter atOnce: how many may have come and not be acknowledged.
    package func consume(_ queue: BrokerQueue, atOnce: Int) throws(Failure) {
        try limit(atOnce: atOnce)
        try withNames([queue.name]) { names in
            amqp_basic_consume(state, Self.channel, names[0], names[0], 0, 0, 0, amqp_empty_table)
        }
        try Self.check(amqp_get_rpc_reply(state))
    }

    /// Has no more messages of a queue sent; some may have come already.
    package func stopConsuming(_ queue: BrokerQueue) throws(Failure) {
        try withNames([queue.name]) { names in amqp_basic_cancel(state, Self.channel, names[0]) }
        try Self.check(amqp_get_rpc_reply(state))
    }

    /// The next message of the queues that are consumed; nil when none has come after a while, or as soon as there is something to read from `bell`.
    ///
    /// - Parameter limit: bytes; what is longer is dropped on the way.
    package func receive(atMost limit: Int, milliseconds: Int32, bell: Int32) throws(Failure) -> BrokerDelivery? {
        defer { amqp_maybe_release_buffers(state) }
        if amqp_data_in_buffer(state) == 0, amqp_frames_enqueued(state) == 0 {
            var sources = [amqp_get_sockfd(state), bell].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
            poll(&sources, 2, milliseconds)
        }
        // Without waiting, and also when nothing has come: it sends heartbeats and misses those of the broker.
        var (frame, none) = (amqp_frame_t(), timeval())
        let status = amqp_simple_wait_frame_noblock(state, &frame, &none)
        guard status != AMQP_STATUS_TIMEOUT.rawValue else { return nil }
        try Self.check(status)
        guard frame.frame_type == AMQP_FRAME_METHOD else { return nil }
        let method = frame.payload.method
        switch method.id {
        case amqp_method_delivered:
            guard let tag = method.decoded?.load(as: amqp_basic_deliver_t.self).delivery_tag else { return nil }
            return BrokerDelivery(tag: tag, body: try content(atMost: limit))
        case amqp_method_cancelled: throw .broken("a queue is gone")
        case amqp_method_channel_closed, amqp_method_connection_closed: throw .broken(Self.reason(method))
        default: return nil
        }
    }

    /// What follows the announcement of a message.
    private func content(atMost limit: Int) throws(Failure) -> [UInt8]? {
        let head = try nextFrame()
        guard head.frame_type == AMQP_FRAME_HEADER else { throw .broken("a message has no head") }
        let size = head.payload.properties.body_size
        let isWelcome = size <= UInt64(limit)
        var body: [UInt8] = []
        if isWelcome { body.reserveCapacity(Int(size)) }
        var count: UInt64 = 0
        while count < size {
            amqp_maybe_release_buffers(state)
            let frame = try nextFrame()
            guard frame.frame_type == AMQP_FRAME_BODY else { throw .broken("a message ends early") }
            let part = frame.payload.body_fragment
            if isWelcome { body.append(contentsOf: UnsafeRawBufferPointer(start: part.bytes, count: part.len)) }
            count += UInt64(part.len)
        }
        return isWelcome ? body : nil
    }

    /// The message is the receiver's: the broker forgets it.
    ///
    /// - Parameter isCertain: returns when the broker has heard it, and gives the message to nobody else.
    package func acknowledge(_ delivery: BrokerDelivery, isCertain: Bool) throws(Failure) {
        try Self.check(amqp_basic_ack(state, Self.channel, delivery.tag, 0))
        // It does one thing after the other, and answers the second one. This one only counts for queues that are consumed from now on.
        if isCertain { try limit(atOnce: 1) }
    }

    private func limit(atOnce: Int) throws(Failure) {
        amqp_basic_qos(state, Self.channel, 0, UInt16(clamping: atOnce), 0)
        try Self.check(amqp_get_rpc_reply(state))
    }

    /// The broker gives the message to another one.
    package func giveBack(_ delivery: BrokerDelivery) throws(Failure) {
        try Self.check(amqp_basic_reject(state, Self.channel, delivery.tag, 1))
    }

    /// Whether a connection that nothing is awaited from is of use: what the broker says then is that it has ended.
    package var isQuiet: Bool {
        var source = pollfd(fd: amqp_get_sockfd(state), events: Int16(POLLIN), revents: 0)
        return amqp_data_in_buffer(state) == 0 && poll(&source, 1, 0) == 0
    }

    /// Ends the connection after the broker has heard all of what was said.
    package func close() { _ = amqp_connection_close(state, AMQP_REPLY_SUCCESS) }
}
