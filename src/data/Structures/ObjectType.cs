namespace Hexad.Structures;

/// <summary>The data types of values, up to arrays with the numbers that Redis gives them. Each has a row in DataTypes.</summary>
public enum ObjectType : byte
{
    String = 0,
    List = 1,
    Set = 2,
    SortedSet = 3,
    Hash = 4,
    Stream = 6,
    Array = 7,
    Json = 16,
    VectorSet = 17,
    Bloom = 18,
    Cuckoo = 19,
    CountMin = 20,
    TopK = 21,
    TDigest = 22,
    TimeSeries = 23,
    Suggestions = 24,
}

/// <summary>The encodings of values, as OBJECT ENCODING returns them.</summary>
public enum ObjectEncoding : byte
{
    /// <summary>"int": a string that is the canonical decimal form of a 64-bit integer, stored as that integer.</summary>
    Int = 0,

    /// <summary>"embstr": a string of up to 44 bytes that was never changed in place.</summary>
    Embedded = 1,

    /// <summary>"raw": any other string.</summary>
    Raw = 2,

    /// <summary>"listpack": a small list, hash, set or sorted set in a <see cref="Listpack"/>.</summary>
    Listpack = 3,

    /// <summary>"listpackex": a small hash with fields that expire, in an <see cref="ExpiringPack"/>.</summary>
    ListpackWithExpiry = 4,

    /// <summary>"intset": a small set of integers in an <see cref="IntegerSet"/>.</summary>
    IntegerSet = 5,

    /// <summary>"hashtable": a set or hash of any size.</summary>
    HashTable = 6,

    /// <summary>"quicklist": a list of any size.</summary>
    Quicklist = 7,

    /// <summary>"skiplist": a sorted set of any size. It is a B+tree, but clients know it by this name.</summary>
    SkipList = 8,

    /// <summary>"stream".</summary>
    Stream = 9,

    /// <summary>In snapshots only: a hash table with fields that expire. To clients it is a <see cref="HashTable"/>.</summary>
    HashTableWithExpiry = 10,

    /// <summary>The only encoding of the types after streams: a collection. The row of the type has the name that clients see.</summary>
    Native = 11,

    /// <summary>In snapshots only: a stream that only Redis 8.8 reads (<see cref="StreamTree.IsExtended"/>).</summary>
    ExtendedStream = 12,
}
