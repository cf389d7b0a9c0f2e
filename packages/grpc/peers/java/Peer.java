import static io.grpc.MethodDescriptor.MethodType.BIDI_STREAMING;
import static io.grpc.MethodDescriptor.MethodType.CLIENT_STREAMING;
import static io.grpc.MethodDescriptor.MethodType.SERVER_STREAMING;
import static io.grpc.MethodDescriptor.MethodType.UNARY;

import com.google.protobuf.Any;
import com.google.protobuf.Message;
import com.google.rpc.Status;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Deadline;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import peers.GreeterOuterClass.Count;
import peers.GreeterOuterClass.HelloReply;
import peers.GreeterOuterClass.HelloRequest;
import peers.GreeterOuterClass.NameMissing;

/**
 * A server and a client of greeter.proto with grpc-java. `server [MAX_STREAMS]` prints its port; `client PORT` prints what it got, a line each; `silent ADDRESS
 * SECONDS` sends a request before a silence and one after it, and prints the replies.
 */
final class Peer {
  static final HelloRequest HELLO = HelloRequest.getDefaultInstance();
  static final HelloReply REPLY = HelloReply.getDefaultInstance();
  static final Count COUNT = Count.getDefaultInstance();
  static final MethodDescriptor<HelloRequest, HelloReply> SAY_HELLO = method(UNARY, "SayHello", HELLO, REPLY);
  static final MethodDescriptor<Count, Count> COUNT_TO = method(SERVER_STREAMING, "CountTo", COUNT, COUNT);
  static final MethodDescriptor<Count, Count> ADD_UP = method(CLIENT_STREAMING, "AddUp", COUNT, COUNT);
  static final MethodDescriptor<HelloRequest, HelloReply> CHAT = method(BIDI_STREAMING, "Chat", HELLO, REPLY);
  static final MethodDescriptor<Count, Count> SLEEP = method(UNARY, "Sleep", COUNT, COUNT);

  /** What protoc-gen-grpc-java writes for each method. */
  static <Q extends Message, P extends Message> MethodDescriptor<Q, P> method(MethodType type, String name, Q request, P reply) {
    return MethodDescriptor.<Q, P>newBuilder(ProtoUtils.marshaller(request), ProtoUtils.marshaller(reply))
        .setType(type)
        .setFullMethodName("peers.Greeter/" + name)
        .build();
  }

  public static void main(String[] args) throws Exception {
    if (args[0].equals("server")) serve(args.length > 1 ? Integer.parseInt(args[1]) : Integer.MAX_VALUE);
    else if (args[0].equals("silent")) callWithSilence(args[1], Integer.parseInt(args[2]));
    else call("127.0.0.1:" + args[1]);
  }

  static void serve(int maxStreams) throws Exception {
    ServerServiceDefinition greeter =
        ServerServiceDefinition.builder("peers.Greeter")
            .addMethod(SAY_HELLO, ServerCalls.asyncUnaryCall(Peer::sayHello))
            .addMethod(COUNT_TO, ServerCalls.asyncServerStreamingCall(Peer::countTo))
            .addMethod(ADD_UP, ServerCalls.asyncClientStreamingCall(Peer::addUp))
            .addMethod(CHAT, ServerCalls.asyncBidiStreamingCall(Peer::chat))
            .addMethod(SLEEP, ServerCalls.asyncUnaryCall(Peer::sleep))
            .build();
    Server server = NettyServerBuilder.forPort(0).maxConcurrentCallsPerConnection(maxStreams).addService(greeter).build().start();
    System.out.println(server.getPort());
    while (System.in.read() >= 0) {}
    server.shutdownNow();
  }

  static void sayHello(HelloRequest request, StreamObserver<HelloReply> replies) {
    if (request.getName().isEmpty()) {
      Any detail = Any.pack(NameMissing.newBuilder().setField("name").build());
      Status status = Status.newBuilder().setCode(9).setMessage("Who is it? 100 % ü").addDetails(detail).build();
      replies.onError(StatusProto.toStatusRuntimeException(status));
      return;
    }
    replies.onNext(HelloReply.newBuilder().setMessage("Hello, " + request.getName()).build());
    replies.onCompleted();
  }

  static void countTo(Count request, StreamObserver<Count> replies) {
    for (int value = 0; value < request.getValue(); value++) replies.onNext(Count.newBuilder().setValue(value).build());
    replies.onCompleted();
  }

  static StreamObserver<Count> addUp(StreamObserver<Count> reply) {
    int[] sum = new int[1];
    return observer(
        count -> sum[0] += count.getValue(),
        () -> {
          reply.onNext(Count.newBuilder().setValue(sum[0]).build());
          reply.onCompleted();
        });
  }

  static StreamObserver<HelloRequest> chat(StreamObserver<HelloReply> replies) {
    return observer(
        request -> replies.onNext(HelloReply.newBuilder().setMessage(request.getName().toUpperCase()).build()),
        replies::onCompleted);
  }

  /** Answers with the time left, and does not sleep. */
  static void sleep(Count request, StreamObserver<Count> reply) {
    Deadline deadline = Context.current().getDeadline();
    reply.onNext(Count.newBuilder().setValue((int) deadline.timeRemaining(TimeUnit.MILLISECONDS)).build());
    reply.onCompleted();
  }

  static void call(String address) throws Exception {
    ManagedChannel channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
    CallOptions options = CallOptions.DEFAULT;

    Metadata metadata = new Metadata();
    metadata.put(Metadata.Key.of("tenant", Metadata.ASCII_STRING_MARSHALLER), "!");
    AtomicReference<Metadata> head = new AtomicReference<>();
    AtomicReference<Metadata> trailers = new AtomicReference<>();
    Channel withMetadata =
        ClientInterceptors.intercept(
            channel,
            MetadataUtils.newAttachHeadersInterceptor(metadata),
            MetadataUtils.newCaptureMetadataInterceptor(head, trailers));
    System.out.println(ClientCalls.blockingUnaryCall(withMetadata, SAY_HELLO, options, hello("Ann")).getMessage());
    System.out.println(head.get().get(Metadata.Key.of("served-by", Metadata.ASCII_STRING_MARSHALLER)));
    System.out.println(trailers.get().get(Metadata.Key.of("cost-bin", Metadata.BINARY_BYTE_MARSHALLER)).length);

    List<CompletableFuture<String>> many = new ArrayList<>();
    for (int index = 0; index < 1000; index++) {
      CompletableFuture<String> reply = new CompletableFuture<>();
      many.add(reply);
      ClientCalls.asyncUnaryCall(
          channel.newCall(SAY_HELLO, options), hello("" + index), observer(one -> reply.complete(one.getMessage()), () -> {}));
    }
    HashSet<String> different = new HashSet<>();
    for (CompletableFuture<String> reply : many) different.add(reply.get());
    System.out.println(different.size());
    System.out.println(
        ClientCalls.blockingUnaryCall(channel, SAY_HELLO, options.withCompression("gzip"), hello("x".repeat(3_000_000)))
            .getMessage()
            .length());

    long sum = 0;
    Iterator<Count> counts =
        ClientCalls.blockingServerStreamingCall(channel, COUNT_TO, options, Count.newBuilder().setValue(10_000).build());
    while (counts.hasNext()) sum += counts.next().getValue();
    System.out.println(sum);

    CompletableFuture<Integer> total = new CompletableFuture<>();
    StreamObserver<Count> numbers =
        ClientCalls.asyncClientStreamingCall(
            channel.newCall(ADD_UP, options), observer(count -> total.complete(count.getValue()), () -> {}));
    for (int value = 0; value < 1000; value++) numbers.onNext(Count.newBuilder().setValue(value).build());
    numbers.onCompleted();
    System.out.println(total.get());

    StringBuilder texts = new StringBuilder();
    CompletableFuture<String> chatted = new CompletableFuture<>();
    StreamObserver<HelloRequest> names =
        ClientCalls.asyncBidiStreamingCall(
            channel.newCall(CHAT, options),
            observer(reply -> texts.append(reply.getMessage()), () -> chatted.complete(texts.toString())));
    for (String name : new String[] {"a", "b", "c"}) names.onNext(hello(name));
    names.onCompleted();
    System.out.println(chatted.get());

    try {
      ClientCalls.blockingUnaryCall(channel, SAY_HELLO, options, HELLO);
    } catch (StatusRuntimeException error) {
      NameMissing missing = StatusProto.fromThrowable(error).getDetails(0).unpack(NameMissing.class);
      System.out.println(error.getStatus().getCode() + " " + error.getStatus().getDescription() + " " + missing.getField());
    }
    try {
      Count second = Count.newBuilder().setValue(5000).build();
      ClientCalls.blockingUnaryCall(channel, SLEEP, options.withDeadlineAfter(200, TimeUnit.MILLISECONDS), second);
    } catch (StatusRuntimeException error) {
      System.out.println(error.getStatus().getCode());
    }
    channel.shutdownNow();
  }

  static void callWithSilence(String address, int seconds) throws Exception {
    ManagedChannel channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
    CompletableFuture<Void> ended = new CompletableFuture<>();
    StreamObserver<HelloRequest> names =
        ClientCalls.asyncBidiStreamingCall(
            channel.newCall(CHAT, CallOptions.DEFAULT),
            observer(reply -> System.out.println(reply.getMessage()), () -> ended.complete(null)));
    names.onNext(hello("before"));
    TimeUnit.SECONDS.sleep(seconds);
    names.onNext(hello("after"));
    names.onCompleted();
    ended.get();
    channel.shutdownNow();
  }

  static HelloRequest hello(String name) {
    return HelloRequest.newBuilder().setName(name).build();
  }

  static <T> StreamObserver<T> observer(Consumer<T> onNext, Runnable onCompleted) {
    return new StreamObserver<>() {
      @Override
      public void onNext(T value) {
        onNext.accept(value);
      }

      @Override
      public void onError(Throwable error) {
        error.printStackTrace();
        System.exit(1);
      }

      @Override
      public void onCompleted() {
        onCompleted.run();
      }
    };
  }
}
