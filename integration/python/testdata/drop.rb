#!/usr/bin/ruby
# frozen_string_literal: true

# An adapter without an SDK, written from docs/protocol.md alone. It receives files from a folder
# and sends files to one. It uses the protocol's second connection method, with TLS.
require "digest/sha2" # "digest" alone loads SHA256 at its first use, which fails when threads do so at once
require "grpc"
require "google/protobuf/empty_pb"
require "json"
require "openssl"

PB = Fairlead::Adapter::V1
NAME = "drop"
SCHEMA = { type: "object", required: ["directory"], additionalProperties: false,
           properties: { directory: { type: "string", description: "Absolute path of the folder." } } }.to_json

unless ENV["FAIRLEAD_ADAPTER"] == "6f1c3f0c-9d52-4c36-a7a5-0d1b7d8e5a10"
  abort "This is the Fairlead adapter #{NAME}. It is started by `fairlead run`."
end

Thread.new { $stdin.read; exit!(76) }
trap("INT", "IGNORE")

# The lease: no work starts before it is granted, and the process exits when it expires.
module Lease
  @deadline = nil
  def self.now = Process.clock_gettime(Process::CLOCK_BOOTTIME, :nanosecond)

  def self.renew(deadline)
    check if @deadline
    first = @deadline.nil?
    @deadline = deadline
    Thread.new { loop { check; sleep 0.1 } } if first
  end

  def self.check
    sleep 0.01 until @deadline
    exit!(75) if now >= @deadline
  end
end

# One Run stream.
class Session
  def initialize
    @out = Queue.new
    @folders = {}
    @paused = {}
    @failing = {}
    @lock = Mutex.new
  end

  def serve(messages)
    Thread.new do
      messages.each { |m| handle(m) }
    rescue GRPC::BadStatus, GRPC::Core::CallError
      nil # the runtime is gone
    ensure
      @out << nil
    end
    Enumerator.new { |y| while (m = @out.pop) do y << m end }
  end

  def say(**kind) = @out << PB::FromAdapter.new(**kind)

  def handle(message)
    kind = message.kind
    asked = message[kind.to_s] if kind
    case kind
    when :ping then say(pong: PB::Pong.new(number: asked.number))
    when :lease then Lease.renew(asked.deadline_ns)
    when :configure
      asked.endpoints.each do |e|
        @folders[[e.receive, e.name]] = JSON.parse(e.properties)["directory"]
        @paused[e.name] = e.paused if e.receive
      end
      say(ready: PB::Ready.new)
      asked.endpoints.select(&:receive).each do |e|
        Thread.new { loop { list(e.name) unless @paused[e.name]; sleep [e.poll_every_ms, 50].max / 1000.0 } }
      end
    when :poll then Thread.new { list(asked.location) }
    when :pause then @paused[asked.location] = asked.paused
    when :recall
      say(recalled: PB::Recalled.new(location: asked.location, key: asked.key))
      Thread.new { list(asked.location) }
    when :drain then Thread.new { @lock.synchronize { @draining = true; say(drained: PB::Drained.new) } }
    when :take, :settle, :send, :probe then Thread.new { __send__("do_#{kind}", asked) }
    end
  end

  def key(path) = File.stat(path).then { |s| "#{File.basename(path)}|#{s.size}|#{s.mtime.to_r}" }

  # Settled and listings are both sent under the lock, which keeps them in order.
  def list(location)
    Lease.check
    @lock.synchronize do
      return if @draining

      items = Dir.children(@folders[[true, location]]).sort.map do |name|
        path = File.join(@folders[[true, location]], name)
        PB::Item.new(key: key(path), size: File.size(path), context: { "drop.name" => name })
      end
      fares(location, true)
      say(listing: PB::Listing.new(location: location, items: items, final: true))
    end
  rescue SystemCallError => e
    fares(location, true, e)
  end

  # Reports to the runtime when an endpoint starts failing and when it recovers.
  def fares(endpoint, receive, err = nil)
    return if @failing[[receive, endpoint]] == !err.nil?

    @failing[[receive, endpoint]] = !err.nil?
    say(endpoint_state: PB::EndpointState.new(endpoint: endpoint, receive: receive, state: err ? :BACKING_OFF : :IDLE,
                                              error: err && error(:DISCONNECTED, err)))
  end

  def path_of(asked) = File.join(@folders[[true, asked.location]], asked.key.split("|")[0..-3].join("|"))

  def reachable?(asked) = File.directory?(@folders[[true, asked.location]])

  def do_take(asked)
    Lease.check
    raise Errno::ENOENT, "another version" if key(path_of(asked)) != asked.key

    data = File.binread(path_of(asked))
    part = { size: data.bytesize, sha256: Digest::SHA256.digest(data) }
    if data.bytesize <= asked.inline_max
      part[:inline] = data
    else
      part[:spooled] = File.join(asked.spool_dir, "body")
      File.binwrite(part[:spooled], data)
    end
    say(content: PB::Content.new(location: asked.location, key: asked.key, parts: [PB::Part.new(**part)]))
  rescue Errno::ENOENT => e
    say(read_failed: PB::ReadFailed.new(location: asked.location, key: asked.key, error: error(reachable?(asked) ? :GONE : :DISCONNECTED, e)))
  end

  def do_settle(asked)
    @lock.synchronize do
      Lease.check
      File.stat(@folders[[true, asked.location]]) # a missing folder does not mean that the item is gone
      File.delete(path_of(asked)) if File.exist?(path_of(asked)) && key(path_of(asked)) == asked.key
      say(settled: PB::Settled.new(location: asked.location, key: asked.key))
    end
  rescue SystemCallError => e
    say(settled: PB::Settled.new(location: asked.location, key: asked.key, error: error(:DISCONNECTED, e)))
  end

  def error(kind, err) = PB::Error.new(kind: kind, text: err.message)

  def do_send(asked)
    Lease.check
    raise Errno::ESHUTDOWN if @draining

    folder = @folders[[false, asked.port]]
    part = asked.message.parts[0]
    data = part.content == :spooled ? File.binread(part.spooled) : part.inline
    File.binwrite(File.join(folder, ".#{asked.message.id}"), data)
    Lease.check
    File.rename(File.join(folder, ".#{asked.message.id}"), File.join(folder, asked.message.id))
    fares(asked.port, false)
    say(sent: PB::Sent.new(call: asked.call))
  rescue SystemCallError => e # nothing has its final name
    fares(asked.port, false, e)
    say(sent: PB::Sent.new(call: asked.call, error: error(:DISCONNECTED, e)))
  end

  def do_probe(asked)
    there = File.exist?(File.join(@folders[[false, asked.port]], asked.message.id))
    say(probed: PB::Probed.new(call: asked.call, arrival: there ? :ARRIVAL_ARRIVED : :ARRIVAL_UNKNOWN))
  end
end

# The service for protocol version 2.
class Adapter
  include GRPC::GenericService
  self.marshal_class_method = :encode
  self.unmarshal_class_method = :decode
  self.service_name = "fairlead.adapter.v1.Adapter"
  rpc :Describe, PB::DescribeRequest, PB::Description
  rpc :Check, PB::CheckRequest, PB::CheckResponse
  rpc :RunFramed, stream(PB::ToAdapterFrame), stream(PB::FromAdapterFrame)

  def describe(_request, _call)
    side = PB::Side.new(schema: SCHEMA, exclusive: true, probes: true)
    PB::Description.new("name" => NAME, "version" => "1.0.0", "summary" => "Files, without an SDK.",
                        "receive" => side, "send" => side)
  end

  def check(_request, _call) = PB::CheckResponse.new

  def run_framed(frames, _call)
    messages = Enumerator.new { |y| frames.each { |f| f.messages.each { |m| y << m } } }
    Session.new.serve(messages).lazy.map { |m| PB::FromAdapterFrame.new(messages: [m]) }
  end
end

# go-plugin calls this to shut the adapter down.
class Controller
  include GRPC::GenericService
  self.marshal_class_method = :encode
  self.unmarshal_class_method = :decode
  self.service_name = "plugin.GRPCController"
  rpc :Shutdown, Google::Protobuf::Empty, Google::Protobuf::Empty

  def shutdown(_request, _call)
    Thread.new { sleep 0.1; exit!(0) }
    Google::Protobuf::Empty.new
  end
end

key = OpenSSL::PKey::EC.generate("prime256v1")
own = OpenSSL::X509::Certificate.new
own.version, own.serial, own.public_key = 2, 1, key
own.subject = own.issuer = OpenSSL::X509::Name.parse("/CN=localhost")
own.not_before, own.not_after = Time.now - 60, Time.now + (30 * 365 * 86_400)
own.add_extension(OpenSSL::X509::ExtensionFactory.new.create_extension("subjectAltName", "DNS:localhost"))
own.sign(key, OpenSSL::Digest.new("SHA256"))

address = File.join(ENV.fetch("PLUGIN_UNIX_SOCKET_DIR"), "drop")
server = GRPC::RpcServer.new(server_args: { "grpc.max_receive_message_length" => (16 << 20) + (56 << 10) })
pair = { private_key: key.to_pem, cert_chain: own.to_pem }
server.add_http2_port("unix:#{address}", GRPC::Core::ServerCredentials.new(ENV.fetch("PLUGIN_CLIENT_CERT"), [pair], true))
server.handle(Adapter)
server.handle(Controller)
Thread.new do
  server.wait_till_running
  puts "1|2|unix|#{address}|grpc|#{[own.to_der].pack('m0').delete('=')}"
  $stdout.flush
end
server.run
