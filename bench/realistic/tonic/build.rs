fn main() -> std::io::Result<()> {
    tonic_prost_build::configure()
        .build_client(false)
        .bytes(".")
        .extern_path(".bench.Record", "crate::record::Record")
        .compile_protos(&["bench.proto"], &["."])
}
