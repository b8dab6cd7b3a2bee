using System;
using System.Buffers.Text;
using System.Text;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Migration;

/// <summary>Uses a connection to another server: sends commands and gets the lines of the replies.</summary>
public interface IMigrationCaller
{
    /// <summary>The connection is open.</summary>
    void Send();

    /// <summary>The next line of a reply. Whether it is one that was to be expected.</summary>
    bool Replied(string line);

    /// <summary>The connection is gone.</summary>
    void ConnectionLost(LinkFault fault);
}

/// <summary>A connection to a server that takes keys. It serves one migration at a time, and stays open for a while for the next.</summary>
public sealed class MigrationConnection : ILinkOwner
{
    private const int MaxReplyLength = 4096;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly KeyMigrations _keyMigrations;
    private readonly Link _link;
    private readonly byte[] _line = new byte[MaxReplyLength];
    private int _lineLength;
    private bool _isClosed;
    private IMigrationCaller? _migration;

    public MigrationConnection(NodeState node, ServingModule serving, KeyMigrations keyMigrations, MigrateRequest target)
    {
        _node = node;
        _serving = serving;
        _keyMigrations = keyMigrations;
        (Host, Port) = (target.Host, target.Port);
        _link = new Link(LinkKind.AsClient, node.Segments)
        {
            Remote = new Endpoint(Host, Port),
            Local = node.Source,
            UsesTls = node.Options.TlsCluster,
            ConnectTimeoutMs = target.TimeoutMs,
            Owner = this,
        };
        node.Host.Connect(_link);
    }

    public string Host { get; }

    public int Port { get; }

    public bool IsOpen { get; private set; }

    /// <summary>The database that the target has selected for us; null when that is uncertain.</summary>
    public long? Database { get; set; }

    public MonotonicMs IdleSince { get; private set; }

    /// <summary>All bytes that the target's machine has taken so far.</summary>
    public long Sent => _link.Output.Sent;

    /// <summary>The bytes that wait to be sent.</summary>
    public long WaitingBytes => _link.Output.Length;

    /// <summary>Whether the target does not know RESTORE-PART.</summary>
    public bool LacksParts { get; set; }

    /// <summary>Lets a migration use the connection.</summary>
    public void Serve(IMigrationCaller migration) => _migration = migration;

    /// <summary>Every reply has come: whatever else the target says is nobody's.</summary>
    public void Rest()
    {
        _migration = null;
        IdleSince = _node.Now.Monotonic;
    }

    /// <summary>Begins a command of this many arguments; they follow by <see cref="Add(ReadOnlySpan{byte})"/>.</summary>
    public void Command(int arguments) => Header((byte)'*', arguments);

    public void Add(ReadOnlySpan<byte> argument)
    {
        Header((byte)'$', argument.Length);
        _link.Output.Write(argument);
        _link.Output.Write("\r\n"u8);
    }

    public void Add(long argument)
    {
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(argument, digits, out int length);
        Add(digits[..length]);
    }

    /// <summary>Begins an argument whose bytes and line end follow by <see cref="Write"/>.</summary>
    public void BeginArgument(long length) => Header((byte)'$', length);

    /// <summary>Adds bytes that are already encoded.</summary>
    public void Write(ReadOnlySpan<byte> bytes) => _link.Output.Write(bytes);

    /// <summary>Makes the node run again when the waiting bytes have been sent.</summary>
    public void WakeWhenDrained() => _link.WantsDrained = true;

    public void Flush() => _serving.Commit.Send(_link);

    public void Close()
    {
        _isClosed = true;
        _migration = null;
        _keyMigrations.Forget(this);
        _link.Close(_node.Host, CloseMode.Now);
    }

    void ILinkOwner.Opened(Link link)
    {
        IsOpen = true;
        _migration?.Send();
    }

    void ILinkOwner.Received(Link link, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            int end = bytes.IndexOf((byte)'\n');
            ReadOnlySpan<byte> part = end < 0 ? bytes : bytes[..end];
            if (_migration is null || part.Length > MaxReplyLength - _lineLength)
            {
                // Nobody asked, or it is no server that speaks the protocol.
                Fail(LinkFault.Other);
                return;
            }

            part.CopyTo(_line.AsSpan(_lineLength));
            _lineLength += part.Length;
            if (end < 0) return;
            string reply = Encoding.Latin1.GetString(_line, 0, _lineLength).TrimEnd('\r');
            _lineLength = 0;
            bytes = bytes[(end + 1)..];
            if (_migration.Replied(TlsRefusal.AsReply(reply)))
            {
                if (_isClosed) return;
                continue;
            }

            // Another service listens there.
            Fail(LinkFault.Other);
            return;
        }
    }

    void ILinkOwner.Drained(Link link)
    {
    }

    void ILinkOwner.Closed(Link link, LinkFault fault) => Gone(fault);

    private void Fail(LinkFault fault)
    {
        _link.Close(_node.Host, CloseMode.Now);
        Gone(fault);
    }

    private void Gone(LinkFault fault)
    {
        IMigrationCaller? migration = _migration;
        _migration = null;
        _keyMigrations.Forget(this);
        migration?.ConnectionLost(fault);
    }

    private void Header(byte type, long value)
    {
        Span<byte> header = stackalloc byte[24];
        header[0] = type;
        Utf8Formatter.TryFormat(value, header[1..], out int digits);
        header[digits + 1] = (byte)'\r';
        header[digits + 2] = (byte)'\n';
        _link.Output.Write(header[..(digits + 3)]);
    }
}
