// One TLS connection, without a socket: it reads from and writes to two memory buffers, and their owner moves the bytes.
//
//   socket ─▶ Feed ─▶ [input] ─▶ Read  ─▶ plain text
//   socket ◀─ Take ◀─ [output] ◀─ Write ◀─ plain text
//
// Only one thread may use it at a time. While Handshake runs on a worker, the worker owns it.
using System;

namespace Hexad.Tls;

/// <summary>How far a handshake is.</summary>
public enum HandshakeState
{
    /// <summary>It needs bytes of the peer.</summary>
    Waits,

    /// <summary>Data can be exchanged.</summary>
    Done,

    /// <summary>It failed; see <see cref="TlsConnection.Fault"/>. The last output may explain that to the peer.</summary>
    Failed,
}

/// <summary>Whether the peer of an accepted connection must have a certificate.</summary>
public enum PeerCheck
{
    None,
    Optional,
    Required,
}

/// <summary>A TLS connection over memory buffers.</summary>
public abstract class TlsConnection : IDisposable
{
    /// <summary>The maximum length of the data in a record.</summary>
    public const int RecordBytes = 16 * 1024;

    /// <summary>The maximum by which a record is longer than its data.</summary>
    public const int OverheadBytes = 256;

    /// <summary>
    /// The room that <see cref="Decrypt"/> needs beyond the length of its input: for the rest of an earlier record, and since each step
    /// wants room for a whole one.
    /// </summary>
    public const int DecryptionRoomBytes = 2 * RecordBytes;

    /// <summary>What <see cref="Read"/> returns when more bytes of the peer are needed.</summary>
    public const int NeedsInput = 0;

    /// <summary>What <see cref="Read"/> returns when the peer has ended the connection in order.</summary>
    public const int Closed = -1;

    /// <summary>What <see cref="Read"/> returns after an error; see <see cref="Fault"/>.</summary>
    public const int Failed = -2;

    /// <summary>The server's side of a connection.</summary>
    public static TlsConnection Accept(TlsContext context, PeerCheck check) => context.Accept(check);

    /// <summary>The client's side of a connection. <paramref name="serverName"/> is sent to the server (SNI), unless it is null.</summary>
    public static TlsConnection Connect(TlsContext context, string? serverName) => context.Connect(serverName);

    /// <summary>Before a client's handshake: the certificate of the server must have this host name or IP address.</summary>
    public abstract void RequireName(string host);

    /// <summary>After a client's handshake: whether the certificate of the server has this host name or IP address.</summary>
    public abstract bool ServerHasName(string host);

    /// <summary>Before a server's handshake: the peer never resumes a session, so tickets are not made, where that can be chosen.</summary>
    public virtual void OmitTickets()
    {
    }

    /// <summary>Why the handshake or <see cref="Read"/> has failed.</summary>
    public string Fault { get; private protected set; } = "";

    /// <summary>The names of the peer, if it has sent a certificate and that was verified. Known when the handshake is done.</summary>
    public CertificateNames? Peer { get; private protected set; }

    /// <summary>Whether the handshake continued an earlier session.</summary>
    public abstract bool IsResumed { get; }

    /// <summary>Whether received bytes have not been decrypted yet.</summary>
    public abstract bool HasInput { get; }

    /// <summary>The number of bytes that <see cref="Take"/> can return.</summary>
    public abstract int OutputLength { get; }

    /// <summary>Adds received bytes.</summary>
    public abstract void Feed(ReadOnlySpan<byte> received);

    /// <summary>Moves bytes to send into <paramref name="target"/>; returns their number.</summary>
    public abstract int Take(Span<byte> target);

    /// <summary>Continues the handshake with what has been fed. This can take milliseconds.</summary>
    public abstract HandshakeState Handshake();

    /// <summary>
    /// Decrypts the next record into <paramref name="plain"/>, which must have room for a whole one. Returns its length,
    /// <see cref="NeedsInput"/>, <see cref="Closed"/> or <see cref="Failed"/>.
    /// </summary>
    public abstract int Read(Span<byte> plain);

    /// <summary>Encrypts bytes, into one record if they fit. False after an error, such as an alert of the peer.</summary>
    public abstract bool Write(ReadOnlySpan<byte> plain);

    /// <summary>Adds the notification that no more data follows to the output.</summary>
    public abstract void End();

    /// <summary>Frees its memory, including both buffers.</summary>
    public abstract void Dispose();

    /// <summary>
    /// Adds received bytes, and decrypts all whole records. Returns the length of their data. <paramref name="last"/> is the last result
    /// of <see cref="Read"/>.
    /// </summary>
    public int Decrypt(ReadOnlySpan<byte> received, Span<byte> plain, out int last)
    {
        int length = 0;
        do
        {
            // In parts, so that the buffer of OpenSSL stays short.
            int part = Math.Min(received.Length, RecordBytes + OverheadBytes);
            if (part > 0) Feed(received[..part]);
            received = received[part..];
            length += ReadAll(plain[length..], out last);
        }
        while (!received.IsEmpty && last >= 0);
        return length;
    }

    /// <summary>
    /// Decrypts records while there are any, and room for another one. Returns the length of their data. <paramref name="last"/> is the
    /// last result of <see cref="Read"/>.
    /// </summary>
    public int ReadAll(Span<byte> plain, out int last)
    {
        int length = 0;
        do
        {
            last = Read(plain[length..]);
            length += Math.Max(0, last);
        }
        while (last > 0 && plain.Length - length >= RecordBytes && HasInput);
        return length;
    }
}
