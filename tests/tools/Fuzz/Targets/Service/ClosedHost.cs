using System;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Fuzz.Targets;

/// <summary>A host for tools that nothing leaves: a function answers each connection. It has one thread, and waits take no time.</summary>
internal sealed class ClosedHost(IFileSystem files, DateTimeOffset start, Func<Endpoint, string[], string> answer)
    : TimeProvider, IToolHost, IKeySource
{
    private const long HangMs = 3_600_000;

    private readonly Dictionary<string, string?> _variables = [];
    private long _nowMs;

    public TimeProvider Time => this;

    public IFileSystem Files => files;

    public IMachineSystem MachineSystem => new ClosedSystem();

    public IKeySource Keys => this;

    public string ProgramName => "hexad";

    public string HostName => "machine";

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => _nowMs;

    public override DateTimeOffset GetUtcNow() => start.AddMilliseconds(_nowMs);

    public IEnumerable<string> VariableNames => _variables.Keys;

    public string? Variable(string name) => _variables.GetValueOrDefault(name);

    public void SetVariable(string name, string? value) => _variables[name] = value;

    public bool Wait(Func<bool>? condition, int timeoutMs)
    {
        if (condition?.Invoke() == true) return true;
        _nowMs += timeoutMs;
        if (timeoutMs < 0 || _nowMs > HangMs) throw new TimeoutException("The tool hangs.");
        return false;
    }

    public Task<T> Start<T>(Func<T> work) => Task.FromResult(work());

    public byte[] RandomBytes(int count) => new byte[count];

    public ECDsa CreateKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public X509SignatureGenerator SignerOf(ECDsa key) => X509SignatureGenerator.CreateForECDsa(key);

    public IByteTransport Connect(Endpoint endpoint, ConnectOptions options) => new Transport(request => answer(endpoint, request));

    public void Spawn(Action work) => throw new NotSupportedException();

    public IDisposable OnSignal(PosixSignal signal, Action handler) => throw new NotSupportedException();

    public IListener Listen(Endpoint place, TlsFiles? tls) => throw new NotSupportedException();

    public IObjectStore OpenBucket(string address, Func<string, string?> variables) => throw new NotSupportedException();

    public IScratchFolder CreateScratchFolder() => throw new NotSupportedException();

    private sealed class Transport(Func<string[], string> answer) : IByteTransport
    {
        private readonly ReplyReader _requests = new();
        private byte[] _replies = [];

        public int TimeoutMs { get; set; }

        public IPEndPoint? Local => null;

        public void Send(ReadOnlySpan<byte> bytes)
        {
            _requests.Append(bytes);
            while (_requests.TryRead(out Reply request))
                _replies = [.. _replies, .. LosslessUtf8.GetBytes(answer([.. request.Elements.Select(static it => it.Text)]))];
        }

        public int SendSome(ReadOnlySpan<byte> bytes)
        {
            Send(bytes);
            return bytes.Length;
        }

        public int Receive(Span<byte> target)
        {
            int count = Math.Min(target.Length, _replies.Length);
            _replies.AsSpan(0, count).CopyTo(target);
            _replies = _replies[count..];
            return count;
        }

        public bool WaitReadable(int timeoutMs) => _replies.Length > 0;

        public void Shutdown() => _replies = [];

        public void Dispose() => Shutdown();
    }
}
