// The replies of COMMAND INFO and COMMAND DOCS. As Redis: names and their order.
using System;
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

public static class CommandReplies
{
    // By value of ArgumentType.
    private static readonly string[] TypeTexts =
        ["string", "integer", "double", "key", "pattern", "unix-time", "pure-token", "oneof", "block"];

    private static readonly string[] ArgumentFlagTexts = ["optional", "multiple", "multiple_token"];

    /// <summary>The category of a name without '@', in any case.</summary>
    public static bool TryCategory(string name, out Acl category)
    {
        int bit = Array.FindIndex(FlagNames.Categories, n => n.Equals(name, StringComparison.OrdinalIgnoreCase));
        category = bit < 0 ? Acl.None : (Acl)(1u << bit);
        return bit >= 0;
    }

    /// <summary>The ten fields of COMMAND INFO, with these subcommands instead of the row's.</summary>
    public static void Info(ReplyWriter reply, CommandRow row, CommandRow[]? subcommands = null)
    {
        subcommands ??= row.Subcommands?.Rows.ToArray();
        reply.Array(10);
        reply.Bulk(row.FullName);
        reply.Integer(row.Arity);
        Names(reply, (uint)row.Flags, FlagNames.OfCommands, "");
        reply.Integer(row.FirstKey);
        reply.Integer(row.LastKey);
        reply.Integer(row.KeyStep);
        Names(reply, (uint)row.Categories, FlagNames.Categories, "@");
        reply.Set(row.Tips.Length);
        foreach (string tip in row.Tips) reply.Bulk(tip);
        reply.Set(row.Keys.Length);
        foreach (KeySpec spec in row.Keys) Spec(reply, spec);
        if (subcommands is null)
        {
            reply.Set(0);
            return;
        }

        reply.Array(subcommands.Length);
        foreach (CommandRow sub in subcommands) Info(reply, sub);
    }

    /// <summary>The map of COMMAND DOCS; fields without a value are omitted.</summary>
    public static void Docs(ReplyWriter reply, CommandRow row, CommandRow[]? subcommands = null)
    {
        subcommands ??= row.Subcommands?.Rows.ToArray();
        CommandArgument[] arguments = row.ParseArguments();
        int fields = 2 + One(row.Summary is not null) + One(row.Complexity is not null) + One(row.Doc != DocFlags.None)
            + One(row.DeprecatedSince is not null) + One(row.ReplacedBy is not null) + One(row.History.Length > 0)
            + One(arguments.Length > 0) + One(subcommands is not null);
        reply.Map(fields);
        Text(reply, "summary", row.Summary);
        Text(reply, "since", row.Since);
        Text(reply, "group", FlagNames.Groups[(int)row.Group]);
        Text(reply, "complexity", row.Complexity);
        if (row.Doc != DocFlags.None)
        {
            reply.Bulk("doc_flags");
            Names(reply, (uint)row.Doc, FlagNames.OfDocs, "");
        }

        Text(reply, "deprecated_since", row.DeprecatedSince);
        Text(reply, "replaced_by", row.ReplacedBy);
        History(reply, row);
        if (arguments.Length > 0)
        {
            reply.Bulk("arguments");
            Arguments(reply, arguments);
        }

        if (subcommands is null) return;
        reply.Bulk("subcommands");
        reply.Map(subcommands.Length);
        foreach (CommandRow sub in subcommands)
        {
            reply.Bulk(sub.FullName);
            Docs(reply, sub);
        }
    }

    /// <summary>The set of names of a key's flags.</summary>
    public static void KeyFlagNames(ReplyWriter reply, KeyFlags flags) => Names(reply, (uint)flags, FlagNames.OfKeys, "");

    private static void History(ReplyWriter reply, CommandRow row)
    {
        if (row.History.Length == 0) return;
        reply.Bulk("history");
        reply.Set(row.History.Length);
        foreach (string change in row.History)
        {
            int bar = change.IndexOf('|', StringComparison.Ordinal);
            reply.Array(2);
            reply.Bulk(change[..bar]);
            reply.Bulk(change[(bar + 1)..]);
        }
    }

    private static void Spec(ReplyWriter reply, KeySpec spec)
    {
        reply.Map(spec.Notes is null ? 3 : 4);
        Text(reply, "notes", spec.Notes);
        reply.Bulk("flags");
        KeyFlagNames(reply, spec.Flags);
        reply.Bulk("begin_search");
        switch (spec.Begin)
        {
            case KeyBegin.Index:
                SpecHead(reply, "index", 1);
                Number(reply, "index", spec.Index);
                break;
            case KeyBegin.Keyword:
                SpecHead(reply, "keyword", 2);
                Text(reply, "keyword", spec.Keyword);
                Number(reply, "startfrom", spec.StartFrom);
                break;
            default:
                SpecHead(reply, "unknown", 0);
                break;
        }

        reply.Bulk("find_keys");
        switch (spec.Find)
        {
            case KeyFind.Range:
                SpecHead(reply, "range", 3);
                Number(reply, "lastkey", spec.Last);
                Number(reply, "keystep", spec.Step);
                Number(reply, "limit", spec.Limit);
                break;
            case KeyFind.KeyNum:
                SpecHead(reply, "keynum", 3);
                Number(reply, "keynumidx", spec.KeyNum);
                Number(reply, "firstkey", spec.FirstKey);
                Number(reply, "keystep", spec.Step);
                break;
            default:
                SpecHead(reply, "unknown", 0);
                break;
        }
    }

    private static void SpecHead(ReplyWriter reply, string type, int fields)
    {
        reply.Map(2);
        Text(reply, "type", type);
        reply.Bulk("spec");
        reply.Map(fields);
    }

    private static void Arguments(ReplyWriter reply, CommandArgument[] arguments)
    {
        reply.Array(arguments.Length);
        foreach (CommandArgument argument in arguments)
        {
            bool hasParts = argument.Type is ArgumentType.OneOf or ArgumentType.Block;
            reply.Map(3 + One(argument.KeySpecIndex >= 0) + One(argument.Token is not null) + One(argument.Since is not null)
                + One(argument.DeprecatedSince is not null) + One(argument.Flags != ArgumentFlags.None));
            Text(reply, "name", argument.Name);
            Text(reply, "type", TypeTexts[(int)argument.Type]);
            if (!hasParts) Text(reply, "display_text", argument.Display ?? argument.Name);
            if (argument.KeySpecIndex >= 0) Number(reply, "key_spec_index", argument.KeySpecIndex);
            Text(reply, "token", argument.Token);
            Text(reply, "since", argument.Since);
            Text(reply, "deprecated_since", argument.DeprecatedSince);
            if (argument.Flags != ArgumentFlags.None)
            {
                reply.Bulk("flags");
                Names(reply, (uint)argument.Flags, ArgumentFlagTexts, "");
            }

            if (!hasParts) continue;
            reply.Bulk("arguments");
            Arguments(reply, argument.Parts);
        }
    }

    /// <summary>A set of the names of the bits that are set; bits without a name are not shown.</summary>
    private static void Names(ReplyWriter reply, uint bits, string[] names, string prefix)
    {
        bits &= (1u << names.Length) - 1;
        reply.Set(System.Numerics.BitOperations.PopCount(bits));
        for (int i = 0; i < names.Length; i++)
        {
            if ((bits & (1u << i)) != 0) reply.Simple(System.Text.Encoding.ASCII.GetBytes(prefix + names[i]));
        }
    }

    private static void Text(ReplyWriter reply, string name, string? value)
    {
        if (value is null) return;
        reply.Bulk(name);
        reply.Bulk(value);
    }

    private static void Number(ReplyWriter reply, string name, int value)
    {
        reply.Bulk(name);
        reply.Integer(value);
    }

    private static int One(bool given) => given ? 1 : 0;
}
