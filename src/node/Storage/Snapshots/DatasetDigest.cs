// DEBUG DIGEST: forty hexadecimal digits that are equal for two servers if and only if their data is.
//
//   value       = string: mix(bytes) · list: mix(element) for each · set: xor of each member · hash: xor of
//                 mix(field) mix(value) for each · sorted set: xor of mix(member) mix(score, 17 digits) for each ·
//                 stream: mix(ms.seq) of each entry, then mix(field) mix(value) for each
//   key digest  = mix(key) mix(type) mix(value) [xor of "!!expire!!" when it expires]
//   all         = mix(database number) xor SHA1 of each key digest, for each database that has keys
//
// The operations mix and xor are those of ValueDigest. Each data type computes the part of its values: see DataType.
using System;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Storage;

public static class DatasetDigest
{
    /// <summary>The digest of all databases.</summary>
    public static void OfAll(Databases databases, Span<byte> digest)
    {
        digest.Clear();
        Span<byte> number = stackalloc byte[4];
        foreach (Database database in databases.All)
        {
            if (database.KeyCount == 0) continue;
            BinaryPrimitives.WriteInt32BigEndian(number, database.Index);
            new ValueDigest(digest).Mix(number);
            var sum = new Sum(databases.Collections, new byte[SHA1.HashSizeInBytes]);
            database.Visit(ref sum);
            for (int j = 0; j < SHA1.HashSizeInBytes; j++) digest[j] ^= sum.Joined[j];
        }
    }

    /// <summary>Adds the type, the value, and whether the key expires.</summary>
    public static void AddValue(Collections collections, EntryRef entry, Span<byte> digest)
    {
        Span<byte> type = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(type, DataTypes.Of(entry.Type).DigestNumber);
        var own = new ValueDigest(digest);
        own.Mix(type);
        var sum = new ValueSum(digest, entry.Type, entry.Encoding);
        ValueCapture.Capture(collections, entry, ref sum);
        if (entry.HasExpiry) own.Xor("!!expire!!"u8);
    }

    private readonly struct Sum(Collections collections, byte[] joined) : IEntryVisitor
    {
        public byte[] Joined => joined;

        public bool Visit(EntryRef entry)
        {
            Span<byte> own = stackalloc byte[SHA1.HashSizeInBytes];
            own.Clear();
            new ValueDigest(own).Mix(entry.Key);
            AddValue(collections, entry, own);
            new ValueDigest(joined).Xor(own);
            return true;
        }
    }

    private ref struct ValueSum(Span<byte> digest, ObjectType type, ObjectEncoding encoding) : IValueListener
    {
        private readonly Span<byte> _digest = digest;

        public bool Part(scoped ReadOnlySpan<byte> part)
        {
            ValueDigest.Add(_digest, type, encoding, part);
            return true;
        }
    }
}
