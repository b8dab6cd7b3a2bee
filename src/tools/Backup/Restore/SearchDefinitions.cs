using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>
/// Copies indexes, aliases, synonyms and dictionaries to a cluster. That is done before the keys, which are then indexed as they arrive.
/// TEMPORARY indexes can wait for the last key: nobody queries them meanwhile, so they could expire and take their keys along.
/// </summary>
internal sealed class SearchDefinitions(ClusterRequest request, ClusterMap map, ClusterLog log)
{
    public const string List = "FT._DEFINITIONS";

    /// <summary>Whether what the cluster lacks is only named.</summary>
    public bool CreatesNothing { get; init; }

    /// <summary>The same for TEMPORARY indexes, with their aliases and synonyms.</summary>
    public bool CreatesNoTemporary { get; init; }

    /// <summary>Takes the commands for TEMPORARY indexes, for <see cref="CreatePostponed"/>; null to send them at once.</summary>
    public List<byte[][]>? Postponed { get; init; }

    /// <summary>Takes the warnings about definitions that are not created, in place of the log.</summary>
    public Action<string>? Warn { get; init; }

    /// <summary>Whether <see cref="CreatesNothing"/> alone has kept a definition from being created.</summary>
    public bool HasLeftOut { get; private set; }

    /// <summary>Whether a server has any.</summary>
    public static bool AreOn(ClusterNode source) =>
        (source.TryRequest(out Reply list, out _, List) || source.TryRequest(out list, out _, "FT._LIST")) && list.Elements.Count > 0;

    /// <summary>Takes them from a temporary server, and drops its indexes, which it need not build.</summary>
    public bool MoveFrom(ClusterNode dump) => dump.Ask(out Reply commands, List) && DropFrom(dump) && Create(commands);

    /// <summary>Sends what has been postponed; false after an error, which is printed.</summary>
    public static bool CreatePostponed(ClusterMap map, List<byte[][]> commands) =>
        map.Masters.First(static master => master.Slots.Count > 0).CallAll(commands, IsKept) is not null;

    /// <summary>Only drops the indexes of a temporary server.</summary>
    public static bool DropFrom(ClusterNode dump) => dump.Ask(out Reply names, "FT._LIST")
        && dump.CallAll([.. names.Elements.Select(static name => new[] { "FT.DROPINDEX"u8.ToArray(), name.Bytes })]) is not null;

    // What the cluster has already may be newer.
    private static bool IsKept(Reply error) => ForeignText.ErrorOf(error.Text) == KnownError.NameTaken;

    private static IEnumerable<Reply> Creations(Reply list) =>
        list.Elements.Where(static command => command.Elements[0].Text == "FT.CREATE");

    private static string IndexOf(Reply command) =>
        Encoding.Latin1.GetString(command.Elements[command.Elements[0].Text == "FT.ALIASADD" ? 2 : 1].Bytes);

    private static byte[][] Words(Reply command) => [.. command.Elements.Select(static word => word.Bytes)];

    private static string Line(byte[][] words) => string.Join(' ', words.Select(static word => QuotedText.Quote(word)));

    private static bool IsTemporary(Reply creation) =>
        creation.Elements.Skip(2).Select(static word => word.Text).TakeWhile(static word => word != "SCHEMA").Contains("TEMPORARY");

    internal static byte[][] WithInitialScan(Reply command)
    {
        int at = command.Elements[0].Text != "FT.CREATE" ? -1
            : command.Elements.Select(static it => it.Text).TakeWhile(static it => it != "SCHEMA").ToList().LastIndexOf("SKIPINITIALSCAN");
        return [.. Words(command).Where((_, i) => i != at || i < 2)];
    }

    private static bool AreEqual(byte[][] a, byte[][] b) =>
        a.Length == b.Length && a.Zip(b).All(static pair => pair.First.AsSpan().SequenceEqual(pair.Second));

    /// <summary>
    /// Creates definitions, and returns false after an error of the cluster. Synonyms and aliases for another schema are left out.
    /// </summary>
    public bool Create(Reply list)
    {
        if (list.Elements.Count == 0) return true;
        ClusterNode target = map.Masters.First(static master => master.Slots.Count > 0);
        if (!target.Ask(out Reply existing, List)) return false;
        var schemas = Creations(existing).ToDictionary(IndexOf, Words);
        HashSet<string> differing = [.. Creations(list)
            .Where(command => schemas.TryGetValue(IndexOf(command), out byte[][]? schema) && !AreEqual(schema, Words(command)))
            .Select(IndexOf)];
        Action<string> warn = Warn ?? (text => log.Warn(text));
        foreach (string name in differing)
            warn($"*** The cluster has another index named {QuotedText.Quote(Encoding.Latin1.GetBytes(name))}, which stays as it is.");
        WarnOfAliases(list, existing, target, warn);
        HashSet<string> temporary = [.. Creations(list).Where(IsTemporary).Select(IndexOf)];
        List<byte[][]> commands = [], present = [.. existing.Elements.Select(Words)];
        foreach (Reply command in list.Elements)
        {
            bool isOfIndex = command.Elements[0].Text != "FT.DICTADD";
            if (isOfIndex && differing.Contains(IndexOf(command))) continue;
            byte[][] words = Words(command);
            bool expires = isOfIndex && temporary.Contains(IndexOf(command)), isTemporary = expires && CreatesNoTemporary;
            if (!CreatesNothing && !isTemporary)
            {
                if (expires && Postponed is not null) Postponed.Add(WithInitialScan(command));
                else commands.Add(words);
            }
            else if (!present.Exists(other => AreEqual(other, words)))
            {
                HasLeftOut |= !isTemporary;
                warn(isTemporary ? $"*** Not created, as a TEMPORARY index takes the cluster's keys along when it expires: {Line(words)}"
                    : $"*** Not restored, as it may have been dropped since: {Line(words)}");
            }
        }

        return request.DryRun || target.InDatabase(0, () => target.CallAll(commands, IsKept) is not null);
    }

    private void WarnOfAliases(Reply list, Reply existing, ClusterNode target, Action<string> warn)
    {
        Dictionary<string, Reply> taken = Aliases(existing).ToDictionary(NameOf);
        foreach (Reply wanted in Aliases(list))
        {
            if (!taken.TryGetValue(NameOf(wanted), out Reply? present) || IndexOf(wanted) == IndexOf(present)) continue;
            string update = $"FT.ALIASUPDATE {Invocation.Word(wanted.Elements[1].Text)} {Invocation.Word(wanted.Elements[2].Text)}";
            warn($"*** The alias {QuotedText.Quote(wanted.Elements[1].Bytes)} stays with the index "
                + $"{QuotedText.Quote(present.Elements[2].Bytes)}. This points it to the one that it had:\n"
                + log.Commands.Node(target.Endpoint.Host, target.Endpoint.Port, update));
        }

        static IEnumerable<Reply> Aliases(Reply all) => all.Elements.Where(static command => command.Elements[0].Text == "FT.ALIASADD");

        static string NameOf(Reply alias) => Encoding.Latin1.GetString(alias.Elements[1].Bytes);
    }
}
