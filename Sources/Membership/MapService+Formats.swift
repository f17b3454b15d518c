import ClusterMap
package import Daemon

extension MapService {
    /// The formats that this node may write now.
    package var formats: FormatLevel { map?.formats ?? .release1 }
}
