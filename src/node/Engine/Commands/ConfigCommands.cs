// CONFIG: reads and changes the options of the running node.
//
// CONFIG SET is all or nothing: it finds all options, sets all values, and applies them (ConfigChange). If anything fails, no option has
// changed.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

[Command("CONFIG", arity: -2, Flags.None, Group.Server, since: "2.0.0",
    Summary = "Contains the subcommands that read and change the configuration of the server.", Complexity = "Depends on the subcommand.")]
internal static class ConfigCommands
{
    // Shown instead of passwords with hide-secrets-from-config-get.
    private const string Redacted = "(redacted)";

    [Command("CONFIG|GET", arity: -3, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Server, since: "2.0.0",
        syntax: "parameter+",
        Summary = "Returns the configuration parameters that match the given patterns, with their values.",
        Complexity = "O(N) where N is the number of patterns.",
        History = ["7.0.0|Accepts several patterns."],
        Traits = Traits.ServesRecovery)]
    internal static void Get(ref CommandContext call, Session session, Node node)
    {
        List<(string Name, OptionRow Row)> found = [];
        HashSet<string> seen = new(StringComparer.OrdinalIgnoreCase);
        for (int i = 2; i < call.Count; i++) Match(call[i], found, seen);
        NodeOptions options = node.State.Options;
        call.Reply.Map(found.Count);
        foreach ((string name, OptionRow row) in found)
        {
            call.Reply.Bulk(name);
            string text = row.Id == OptionId.ClusterEnabled && !session.SeesCluster ? "no" : options.GetText(row);
            // With shared settings it has no effect, and tools must not copy a password that may be revoked.
            if (row.Id == OptionId.RequirePass && node.State.SharesSettings) text = "";
            call.Reply.Bulk(options.HideSecretsFromConfigGet && row.Is(OptionTraits.Sensitive) && text.Length > 0 ? Redacted : text);
        }
    }

    [Command("CONFIG|SET", arity: -4, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Server, since: "2.0.0",
        syntax: "data:{parameter value}+",
        Tips = "request_policy:all_nodes response_policy:all_succeeded",
        Summary = "Sets configuration parameters of the running server. If one value is invalid, none is changed.",
        Complexity = "O(N) where N is the number of parameters.",
        History = ["7.0.0|Sets several parameters in one call."], Traits = Traits.SetsOptions)]
    internal static void Set(ref CommandContext call, Session session, Node node)
    {
        HideSecrets(call.Arguments, node.Serving.Dispatcher);
        if (call.Count % 2 != 0)
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        List<(string Name, OptionRow Row)> options = [];
        List<string> texts = [];
        for (int i = 2; i < call.Count; i += 2)
        {
            string name = LosslessUtf8.GetString(call[i]);
            string text = LosslessUtf8.GetString(call[i + 1]);
            string? refusal = Refusal(session, node, name, text, options, out OptionRow? row);
            if (refusal is not null)
            {
                call.Reply.Error(refusal);
                return;
            }

            options.Add((name.ToLowerInvariant(), row!));
            texts.Add(text);
        }

        new ConfigChange(node, session, options).Run(texts);
    }

    [Command("CONFIG|RESETSTAT", arity: 2, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Server, since: "2.0.0",
        Tips = "request_policy:all_nodes response_policy:all_succeeded",
        Summary = "Resets the statistics that INFO returns.", Complexity = "O(1)", Traits = Traits.ChangesNode)]
    internal static void ResetStat(ref CommandContext call, Session session, Node node)
    {
        node.Serving.ResetStatistics();
        node.Serving.SlotUse.Reset();
        call.Services.KeyspaceHits = 0;
        call.Services.ExpiredFields = 0;
        call.Services.KeyspaceMisses = 0;
        call.Reply.Ok();
    }

    [Command("CONFIG|REWRITE", arity: 2, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Server, since: "2.8.0",
        Tips = "request_policy:all_nodes response_policy:all_succeeded",
        Summary = "Writes the current configuration to the configuration file.", Complexity = "O(1)", Traits = Traits.ChangesNode)]
    internal static void Rewrite(ref CommandContext call, Session session, Node node)
    {
        if (node.State.Options.ConfigFile is { } path) new ConfigRewrite(node.State, node.StoredUsers, session, path).Run();
        else call.Reply.Error("ERR The server is running without a config file");
    }

    [Command("CONFIG|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Server, since: "5.0.0",
        Summary = "Lists the subcommands of CONFIG.", Complexity = "O(1)")]
    internal static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "CONFIG",
    [
        "GET <pattern>",
        "    Return the configuration parameters that match <pattern>, with their values.",
        "SET <directive> <value>",
        "    Set the configuration parameter <directive> to <value>. Of several pairs, all take effect or none.",
        "RESETSTAT",
        "    Reset the statistics that INFO returns.",
        "REWRITE",
        "    Write the current configuration to the configuration file.",
    ]);

    /// <summary>
    /// Keeps passwords out of MONITOR and the slow log, also if an argument is missing, a name is misspelled or the call is refused. As
    /// Redis: also the name of the user for replication.
    /// </summary>
    private static void HideSecrets(Arguments call, Dispatcher dispatcher)
    {
        for (int i = 2; i < call.Count; i++)
        {
            OptionRow? row = NodeOptions.Find(LosslessUtf8.GetString(call[i]));
            if (row is null ? i % 2 == 0 : row.Is(OptionTraits.Sensitive) || row.Id == OptionId.MasterUser) dispatcher.Hide(i + 1);
        }
    }

    private static void Match(ReadOnlySpan<byte> pattern, List<(string Name, OptionRow Row)> found, HashSet<string> seen)
    {
        string text = LosslessUtf8.GetString(pattern);
        if (pattern.IndexOfAny("[*?"u8) < 0)
        {
            if (NodeOptions.Find(text) is { } named && seen.Add(text)) found.Add((text, named));
            return;
        }

        foreach ((string name, OptionRow row) in NodeOptions.Names)
        {
            // As Redis: a hidden option is found by its exact name only.
            if (!row.Is(OptionTraits.Hidden) && Glob.Matches(pattern, Encoding.ASCII.GetBytes(name), ignoreCase: true) && seen.Add(name))
                found.Add((name, row));
        }
    }

    /// <summary>The error if an option may not be set now, or null.</summary>
    private static string? Refusal(
        Session session, Node node, string name, string text, List<(string Name, OptionRow Row)> before, out OptionRow? row)
    {
        row = NodeOptions.Find(name);
        if (row is null)
            return "ERR Unknown option or number of arguments for CONFIG SET - '" + name + "'" +
                (ForeignOptions.Has(name) ? ". This option of Redis or Valkey has no effect in Hexad"
                    : NodeOptions.Suggest(name) is { } question ? ". " + question : "");
        if (!row.Is(OptionTraits.Live)) return ConfigChange.Failed(name, "can't set immutable config");
        if (row.Is(OptionTraits.Protected) && !session.MayDo(node.State.Options.EnableProtectedConfigs))
            return ConfigChange.Failed(name, "can't set protected config");
        if (row.Is(OptionTraits.Sensitive) && text == Redacted)
            return ConfigChange.Failed(name, $"{Redacted} is what CONFIG GET shows instead of a password");
        if (row.Is(OptionTraits.DenyLoading) && node.Storage.Persistence.IsLoading)
            return Encoding.ASCII.GetString(ErrorReplies.Loading);
        // As Redis: an option and its alias are no duplicates; the later one wins.
        return before.Exists(b => b.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            ? ConfigChange.Failed(name, "duplicate parameter") : null;
    }
}
