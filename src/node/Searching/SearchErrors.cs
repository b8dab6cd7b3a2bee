using System;
using Hexad.Core;

namespace Hexad.Searching;

/// <summary>
/// The errors and warnings of the node's side of search. Those without a code are as in Redis, since libraries look for them.
/// </summary>
internal static class SearchErrors
{
    public const string IndexExists = "Index already exists";
    public const string AliasExists = "Alias already exists";
    public const string AliasIsIndex = "Alias conflicts with an existing index name";
    public const string AliasOfAlias = "Unknown index name (or name is an alias itself)";
    public const string NoAlias = "Alias does not exist";
    public const string OtherDatabase = "Cannot create index on db != 0";
    public const string Syntax = "ERR syntax error";
    public const string NoPermission = "NOPERM User does not have the required permissions for the prefixes of the index";
    public const string MayNotDelete = "NOPERM User may not delete a document of the index";
    public const string MayNotExpire = "NOPERM TEMPORARY deletes the documents, and the user may not write all keys of its prefixes";
    public const string MayNotProfile = "NOPERM FT.PROFILE counts all documents, and the user may not read all keys of the index";
    public const string MayNotMerge = "NOPERM FT._MERGE needs the permission to read and write all keys";
    public const string NotStorable =
        "ERR The index could not be created again from this definition: a field is named like an option, or does not fit its FILTER";
    public const string TooManyIndexes = "ERR There are 10000 indexes already, which is the limit";
    public const string CatalogFull = "ERR Definitions, synonyms and dictionaries would take more than 64 MB, which is the limit";
    public const string BadMessage = "ERR A message or payload of search is damaged, or comes from a newer Hexad";
    public const string RoleChanged = "TRYAGAIN The role or the data of a node has changed during the command";
    public const string KeepsChanging = "TRYAGAIN The definition of the index keeps changing";
    public const string CannotWait =
        "ERR This command needs all shards, so it cannot run in a script, or before calls with keys in MULTI";
    public const string NoSlots = "CLUSTERDOWN No hash slot is served: create the cluster first";
    public const string Abandoned = "ERR The client has left";
    public const string CommandDenied = "NOPERM User may not run this command in database 0 of every shard";
    public const string TimeoutWarning = "Timeout limit was reached";
    public const string TimeoutCode = "SEARCH_TIMEOUT ";
    public const string Timeout = TimeoutCode + TimeoutWarning;

    /// <summary>In place of <see cref="NoIndex"/>. Redis OM for Node compares it for equality before it creates an index.</summary>
    public const string NoIndexToDrop = "Unknown Index name";

    private const int MaxShownLength = 128;

    /// <summary>Has the text of each release of Redis, since every library looks for another one.</summary>
    public static string NoIndex(string name) =>
        $"SEARCH_INDEX_NOT_FOUND Index not found: {Shown(name)}: no such index (No such index, Unknown index name, Unknown Index name)";

    public static string UnknownArgument(byte[] argument) => $"Unknown argument `{Shown(LosslessUtf8.GetString(argument))}`";

    public static string TooManyArguments(int max) => $"ERR This command takes at most {max} arguments";

    public static string Building(double progress) => $"The index is still being built ({(int)(progress * 100)}% on this shard)";

    public static string OutOfMemory(double progress) => $"OOM {Building(progress)}, and waits for memory below 'maxmemory'";

    public static string MissingSlots(int count) => $"The result lacks {count} hash slots, whose shards do not answer";

    public static string SlotMoves(int slot) =>
        $". Slot {slot} is not searched while it moves. If its move has stopped, {NodeAdvice.EndOpenMove} ends it";

    public static string NotSpread(string reason) => $"UNCOMMITTED The change is made, but not all shards have confirmed it yet: {reason}";

    public static string Shown(string text) => text[..Math.Min(text.Length, MaxShownLength)].ReplaceLineEndings(" ");
}
