// Every object in a bucket has this form. The length is little-endian.
//
//   "HXBK"   format 1   compression 1   length of the contents 4   id of the key 8   salt 32   body   tag 16
//
// The body is the contents, compressed with Brotli or not, and then encrypted with AES-256-GCM. HKDF derives a key for this one object
// from the salt, so the nonce is zero. The tag also covers the head and the object's name, so objects cannot be exchanged.
// Without encryption, the id of the key is zero, and the tag is the start of a SHA-256 of the same bytes.
using System;
using System.Buffers.Binary;
using System.IO;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Hexad.Client;

namespace Hexad.Bucket;

/// <summary>The numbers are stored.</summary>
public enum Compression : byte
{
    None = 0,
    Brotli = 1,
}

/// <summary>Reads and writes objects in that form. It reuses a buffer, so it belongs to one thread.</summary>
public sealed class Envelope(IObjectStore store, KeyRing keys)
{
    /// <summary>The limit of an object and of its contents. Only an index is larger than a piece.</summary>
    internal const int MaxBytes = 256 << 20;

    private const int FormatAt = 4, CompressionAt = 5, LengthAt = 6, KeyAt = 10, SaltAt = 18, BodyAt = 50, TagBytes = 16;
    private const int Format = 1, BrotliQuality = 1, BrotliWindow = 22;

    private static readonly byte[] Nonce = new byte[12];

    private byte[] _buffer = [];

    public IObjectStore Store => store;

    internal KeyRing Keys => keys;

    /// <summary>Returns the object's new version.</summary>
    internal string Write(string name, ReadOnlySpan<byte> contents, Compression compression, string? ifVersion = null)
    {
        int room = BodyAt + contents.Length + TagBytes;
        if (room > MaxBytes) throw new IOException($"{store.Address}/{name} would exceed the limit of {MaxBytes >> 20} MB.");
        if (_buffer.Length < room) _buffer = new byte[room];
        Span<byte> head = _buffer.AsSpan(0, BodyAt), body = _buffer.AsSpan(BodyAt, contents.Length);
        if (compression == Compression.Brotli && BrotliEncoder.TryCompress(contents, body, out int length, BrotliQuality, BrotliWindow))
        {
            body = body[..length];
        }
        else
        {
            compression = Compression.None;
            contents.CopyTo(body);
        }

        "HXBK"u8.CopyTo(head);
        (head[FormatAt], head[CompressionAt]) = (Format, (byte)compression);
        BinaryPrimitives.WriteInt32LittleEndian(head[LengthAt..], contents.Length);
        Convert.FromHexString(keys.FirstId).CopyTo(head[KeyAt..]);
        Ambient.RandomBytes(head.Length - SaltAt).CopyTo(head[SaltAt..]);
        Seal(name, head, body, _buffer.AsSpan(BodyAt + body.Length, TagBytes));
        return store.Write(name, new ArraySegment<byte>(_buffer, 0, BodyAt + body.Length + TagBytes), ifVersion);
    }

    /// <summary>The contents of an object; null if it does not exist.</summary>
    /// <exception cref="InvalidDataException">It is damaged, or needs another key.</exception>
    internal StoredObject? Read(string name)
    {
        if (store.Read(name) is not { Bytes: var bytes } stored) return null;
        if (bytes.Length < BodyAt + TagBytes || !bytes.AsSpan().StartsWith("HXBK"u8)) throw Fault("is damaged, or no part of a backup");
        if (bytes[FormatAt] != Format) throw Fault($"is damaged, or of a newer release: it has the format {bytes[FormatAt]}");
        string keyId = Convert.ToHexStringLower(bytes, KeyAt, KeyRing.IdBytes);
        if (!keys.Has(keyId))
        {
            throw Fault(keyId == KeyRing.PlainId ? "is not encrypted, although a key file is given"
                : keys == KeyRing.None ? "is encrypted, and no key file is given"
                : $"is encrypted with a key that is not in the key file. The id of that key is {keyId}");
        }

        Span<byte> body = bytes.AsSpan(BodyAt..^TagBytes);
        if (!TryOpen(name, keyId, bytes.AsSpan(0, BodyAt), body, bytes.AsSpan(^TagBytes)))
            throw Fault("is damaged, or was written under another name");
        if ((Compression)bytes[CompressionAt] == Compression.None) return stored with { Bytes = body.ToArray() };
        byte[] contents = new byte[Math.Clamp(BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(LengthAt)), 0, MaxBytes)];
        return BrotliDecoder.TryDecompress(body, contents, out int length) && length == contents.Length
            ? stored with { Bytes = contents }
            : throw Fault("cannot be decompressed");

        InvalidDataException Fault(string what) => new($"{store.Address}/{name} {what}.");
    }

    private void Seal(string name, ReadOnlySpan<byte> head, Span<byte> body, Span<byte> tag)
    {
        if (keys == KeyRing.None)
        {
            PlainTag(name, head, body).CopyTo(tag);
            return;
        }

        using var cipher = new AesGcm(keys.ObjectKey(keys.FirstId, head[SaltAt..]), TagBytes);
        cipher.Encrypt(Nonce, body, body, tag, AssociatedData(name, head));
    }

    private bool TryOpen(string name, string keyId, ReadOnlySpan<byte> head, Span<byte> body, ReadOnlySpan<byte> tag)
    {
        if (keys == KeyRing.None) return tag.SequenceEqual(PlainTag(name, head, body));
        using var cipher = new AesGcm(keys.ObjectKey(keyId, head[SaltAt..]), TagBytes);
        try
        {
            cipher.Decrypt(Nonce, body, tag, body, AssociatedData(name, head));
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    private static byte[] AssociatedData(string name, ReadOnlySpan<byte> head) => [.. head, .. Encoding.UTF8.GetBytes(name)];

    private static byte[] PlainTag(string name, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body) =>
        SHA256.HashData([.. SHA256.HashData(body), .. AssociatedData(name, head)])[..TagBytes];
}
