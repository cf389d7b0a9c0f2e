//! tonic on one thread. Prints its port.
//! The arguments are the file of the records and, for TLS, those of a certificate and of its key.
mod record;

use prost::Message;
use record::Record;
use std::pin::Pin;
use tokio_stream::Stream;
use tonic::transport::{server::TcpIncoming, Identity, Server, ServerTlsConfig};
use tonic::{Request, Response, Status};

tonic::include_proto!("bench");

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

type Reply<T> = Result<Response<T>, Status>;
type Replies<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

/// Cloning a record or a chunk only counts a reference; see build.rs.
struct Service {
    records: &'static [Record],
    chunks: &'static [Blob],
}

fn stream_of<T: Clone + Send + Sync>(items: &'static [T], query: &Query) -> Reply<Replies<T>> {
    let replies = items.iter().cycle().take(query.count as usize).cloned().map(Ok);
    Ok(Response::new(Box::pin(tokio_stream::iter(replies))))
}

#[tonic::async_trait]
impl bench_server::Bench for Service {
    type WatchStream = Replies<Record>;
    type DownloadStream = Replies<Blob>;

    async fn echo(&self, request: Request<Small>) -> Reply<Small> {
        Ok(Response::new(request.into_inner()))
    }

    async fn echo_later(&self, request: Request<Small>) -> Reply<Small> {
        if !request.metadata().contains_key("x-request-id") {
            return Err(Status::invalid_argument("The request id is missing"));
        }
        Ok(Response::new(request.into_inner()))
    }

    async fn list(&self, query: Request<Query>) -> Reply<Page> {
        Ok(Response::new(Page { records: self.records[..query.get_ref().count as usize].to_vec() }))
    }

    async fn bulk(&self, request: Request<Blob>) -> Reply<Blob> {
        Ok(Response::new(request.into_inner()))
    }

    async fn watch(&self, query: Request<Query>) -> Reply<Replies<Record>> {
        stream_of(self.records, query.get_ref())
    }

    async fn download(&self, query: Request<Query>) -> Reply<Replies<Blob>> {
        stream_of(self.chunks, query.get_ref())
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let service = Service {
        records: Page::decode(&std::fs::read(&arguments[0])?[..])?.records.leak(),
        chunks: vec![Blob { data: vec![7; 65536].into() }].leak(),
    };
    let mut server = Server::builder().initial_stream_window_size(4 << 20).initial_connection_window_size(16 << 20);
    if let [certificate, key] = &arguments[1..] {
        let identity = Identity::from_pem(std::fs::read(certificate)?, std::fs::read(key)?);
        server = server.tls_config(ServerTlsConfig::new().identity(identity))?;
    }
    let incoming = TcpIncoming::bind("127.0.0.1:0".parse()?)?.with_nodelay(Some(true));
    println!("{}", incoming.local_addr()?.port());
    server.add_service(bench_server::BenchServer::new(service)).serve_with_incoming(incoming).await?;
    Ok(())
}
