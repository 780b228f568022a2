//! The gRPC service that describes all others.

use tonic::service::Routes;

/// Builds the reflection service in versions v1 and v1alpha. Python's client and older ones ask for v1alpha.
pub(super) fn reflection() -> Routes {
    let builder = || {
        tonic_reflection::server::Builder::configure()
            .register_encoded_file_descriptor_set(tonic::include_file_descriptor_set!("seaworthy"))
            .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
    };
    let valid = "the descriptor sets are generated";
    Routes::new(builder().build_v1().expect(valid)).add_service(builder().build_v1alpha().expect(valid))
}
