using System;

namespace Hexad.Commands;

/// <summary>What the first byte of an item of an RDB file may be when it is not the type of a key's value.</summary>
internal static class RdbOpcode
{
    /// <summary>The lowest opcode of newer servers.</summary>
    public const byte First = 241;
    /// <summary>Redis: the fields of hashes that follow without them. Valkey: commands that were executed during the save.</summary>
    public const byte HashTemplate = 242, Commands = 242;
    /// <summary>Redis: metadata that modules have attached to the key that follows. Valkey: slots that are being imported.</summary>
    public const byte KeyMetadata = 243, SlotImport = 243;
    /// <summary>A slot and how many keys, and keys with an expiry, follow for it: a hint.</summary>
    public const byte SlotInfo = 244;
    /// <summary>The source of a function library.</summary>
    public const byte Function2 = 245;
    /// <summary>A function library as release candidates of Redis 7.0 wrote it.</summary>
    public const byte FunctionPreRelease = 246;
    /// <summary>Data of a module that belongs to no key.</summary>
    public const byte ModuleAux = 247;
    /// <summary>Seconds for which the key that follows was idle.</summary>
    public const byte Idle = 248;
    /// <summary>The counter of use of the key that follows.</summary>
    public const byte Frequency = 249;
    /// <summary>A name and a value about the file as a whole.</summary>
    public const byte Aux = 250;
    /// <summary>How many keys, and keys with an expiry, the database has: a hint.</summary>
    public const byte ResizeDb = 251;
    /// <summary>When the key that follows expires, in milliseconds, 8 bytes.</summary>
    public const byte ExpireMs = 252;
    /// <summary>When the key that follows expires, in seconds, 4 bytes.</summary>
    public const byte ExpireSeconds = 253;
    /// <summary>The database of the keys that follow.</summary>
    public const byte SelectDb = 254;
    /// <summary>The end; 8 bytes of checksum follow from version 5 on.</summary>
    public const byte End = 255;
}

/// <summary>Who wrote a file: from some numbers on the two give them different meanings.</summary>
public enum RdbFlavour
{
    /// <summary>Magic <c>REDIS</c> and four digits.</summary>
    Redis,

    /// <summary>Magic <c>VALKEY</c> and three digits, from 080 on.</summary>
    Valkey,
}

/// <summary>The supported versions of the RDB format.</summary>
public static class RdbVersion
{
    /// <summary>The lowest version that is written: that of Redis 7.0, if no value needs a newer one.</summary>
    public const int Written = 10;

    /// <summary>The version of Redis 8.8: the lowest with arrays and extended streams.</summary>
    public const int OfRedis88 = 14;

    /// <summary>The newest version of Redis that is written, unless a value needs a newer one.</summary>
    public const int NewestWritten = 12;

    /// <summary>The newest known version of Redis. What Hexad does not support in it is refused value by value.</summary>
    public const int NewestRedis = 17;

    /// <summary>
    /// The oldest and the newest known version with the numbers of Valkey. The oldest one is also the one that is written.
    /// </summary>
    public const int OldestValkey = 80, NewestValkey = 82;

    /// <summary>The first version that ends in a checksum.</summary>
    internal const int FirstWithChecksum = 5;

    /// <summary>Whether a DUMP payload of this version can be read: up to Redis's newest, and Valkey's.</summary>
    public static bool IsReadable(int version) => version is >= 1 and <= NewestRedis or >= OldestValkey and <= NewestValkey;
}
