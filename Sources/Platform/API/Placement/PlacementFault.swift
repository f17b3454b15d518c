package import PlatformKit

/// Refusals of the placement service.
package enum PlacementFault {
    /// A provider cannot take an allocation, or is gone.
    package static let noRoom = FaultCode("placement.noRoom")
    /// Someone else has changed the provider or the consumer since it was read.
    package static let generationConflict = FaultCode("placement.generationConflict")
}
