# An image with the command `seaworthy`. Failures are saved below /work.
#
#   docker build --file Containerfile --tag seaworthy .
#   docker run --rm --user "$(id -u)" --volume "$PWD:/work" seaworthy sweep

FROM docker.io/library/rust:1.100-bookworm AS build
WORKDIR /source
COPY . .
RUN CARGO_PROFILE_DIST_DEBUG=false cargo install --profile dist --locked --path sim --root /installed
RUN .ci/licence-notices "$(rustc --print host-tuple)" seaworthy-sim >/installed/THIRD-PARTY-LICENSES

# Not an empty image: --system needs a shell, and images for other languages can be built on this one.
FROM docker.io/library/debian:bookworm-slim
LABEL org.opencontainers.image.licenses="MIT"
COPY --from=build /installed/bin/seaworthy /usr/local/bin/
COPY --from=build /source/LICENSE /installed/THIRD-PARTY-LICENSES /usr/share/doc/seaworthy/
RUN install --directory --mode 1777 /work
WORKDIR /work
USER 65534:65534
ENTRYPOINT ["seaworthy"]
CMD ["--help"]
