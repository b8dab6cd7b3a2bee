using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>Rebuilds the definitions of search indexes from the replies of RediSearch to FT.INFO and FT.SYNDUMP.</summary>
internal static class DescribedIndexes
{
    public const string Limits = "They are rebuilt from FT.INFO, which shows no aliases, dictionaries, TEMPORARY, PHONETIC or EF_RUNTIME.";

    // identifier PATH attribute NAME type TYPE
    private const int FieldHeadLength = 6;

    private static readonly (string Shown, string Option)[] IndexOptions =
    [
        ("key_type", "ON"), ("filter", "FILTER"), ("default_language", "LANGUAGE"), ("language_field", "LANGUAGE_FIELD"),
        ("default_score", "SCORE"), ("score_field", "SCORE_FIELD"), ("payload_field", "PAYLOAD_FIELD"),
    ];

    /// <summary>Returns the commands that create them. Each index is tried on a temporary server, and left out if that fails.</summary>
    public static Reply Rebuild(ClusterNode source, ClusterLog log, Action<string> warn)
    {
        using var trial = new ScratchServer(databases: 1, log);
        if (!source.TryRequest(out Reply names, out string fault, "FT._LIST")) warn($"Not imported: the search indexes ({fault}).");
        foreach (string name in names.Elements.Select(static name => name.Text))
        {
            if (!source.TryRequest(out Reply info, out fault, "FT.INFO", name)
                || !trial.Node.TryRequest(out _, out fault, Creation(name, info)))
                warn($"Not imported: the search index {name} ({fault}). Create it with FT.CREATE.");
            else if (!source.TryRequest(out Reply synonyms, out fault, "FT.SYNDUMP", name))
                warn($"Not imported: any synonyms of the search index {name} ({fault}).");
            else
                AddSynonyms(trial, name, synonyms);
        }

        return trial.Call("FT._DEFINITIONS");
    }

    private static string[] Creation(string name, Reply info)
    {
        Reply definition = info.Find("index_definition") ?? Reply.Null();
        List<string> arguments = ["FT.CREATE", name];
        foreach ((string shown, string option) in IndexOptions)
        {
            if (definition.Find(shown) is { } value) arguments.AddRange(option, value.Text);
        }

        if (TextsOf(definition.Find("prefixes")) is [_, ..] prefixes) arguments.AddRange(["PREFIX", $"{prefixes.Length}", .. prefixes]);
        if (definition.Find("indexes_all")?.Text == "true") arguments.AddRange("INDEXALL", "ENABLE");
        if (info.Find("stopwords_list") is { } list) arguments.AddRange(["STOPWORDS", $"{list.Elements.Count}", .. TextsOf(list)]);
        arguments.AddRange(TextsOf(info.Find("index_options")));
        return [.. arguments, "SCHEMA", .. (info.Find("attributes")?.Elements ?? []).SelectMany(Field)];
    }

    // Arguments that are not understood stay, so that the trial refuses them.
    private static string[] Field(Reply attribute)
    {
        string[] arguments = TextsOf(attribute);
        if (arguments is not ["identifier", var path, "attribute", var name, "type", var type, ..]) return arguments;
        string[] options = arguments[FieldHeadLength..] switch
        {
            ["SEPARATOR", "", .. var rest] => rest,
            ["coord_system", .. var rest] => rest,
            ["algorithm", var algorithm, .. var rest] => VectorOptions(algorithm, rest),
            var all => all,
        };
        // FT.CREATE takes these last.
        IEnumerable<string> ordered = options.OrderBy(static option => option is "SORTABLE" or "UNF" or "NOINDEX");
        return path == name ? [path, type, .. ordered] : [path, "AS", name, type, .. ordered];
    }

    private static string[] VectorOptions(string algorithm, string[] shown)
    {
        string[] flags = Array.FindAll(shown, static argument => argument is "INDEXMISSING" or "NOINDEX");
        string[] pairs = [.. shown[..^flags.Length].Chunk(2).Where(static pair => pair[^1] != "NO_COMPRESSION")
            .SelectMany(static pair => pair)
            .Select(static argument => argument switch { "data_type" => "TYPE", "reduced_dim" => "REDUCE", _ => argument })];
        return [algorithm, $"{pairs.Length}", .. pairs, .. flags];
    }

    // The reply has each term, and then its groups.
    private static void AddSynonyms(ScratchServer trial, string index, Reply synonyms)
    {
        foreach (Reply[] term in synonyms.Elements.Chunk(2))
        {
            foreach (Reply group in term[^1].Elements)
                trial.Call("FT.SYNUPDATE", LosslessUtf8.GetBytes(index), group.Bytes, term[0].Bytes);
        }
    }

    private static string[] TextsOf(Reply? list) => [.. (list?.Elements ?? []).Select(static element => element.Text)];
}
