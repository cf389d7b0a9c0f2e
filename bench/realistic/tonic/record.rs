//! A record that replies share, as they do in Node.js and Go. With prost's generated type, each reply would copy its records.
use prost::bytes::{Buf, BufMut};
use prost::encoding::{DecodeContext, WireType};
use prost::{DecodeError, Message};
use std::{collections::HashMap, sync::Arc};

/// What prost generates for `bench.Record`.
#[derive(Clone, PartialEq, Message)]
struct Fields {
    #[prost(string, tag = "1")]
    id: String,
    #[prost(string, tag = "2")]
    title: String,
    #[prost(int32, tag = "3")]
    quantity: i32,
    #[prost(message, optional, tag = "4")]
    created: Option<prost_types::Timestamp>,
    #[prost(map = "string, string", tag = "5")]
    labels: HashMap<String, String>,
}

/// Cheap to clone, and encoded anew for each reply.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Record(Arc<Fields>);

impl Message for Record {
    fn encode_raw(&self, buf: &mut impl BufMut) {
        self.0.encode_raw(buf)
    }

    fn encoded_len(&self) -> usize {
        self.0.encoded_len()
    }

    fn merge_field(&mut self, tag: u32, wire: WireType, buf: &mut impl Buf, context: DecodeContext) -> Result<(), DecodeError> {
        Arc::make_mut(&mut self.0).merge_field(tag, wire, buf, context)
    }

    fn clear(&mut self) {
        *self = Self::default();
    }
}
