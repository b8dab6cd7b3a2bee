using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Text.RegularExpressions;
using Hexad.Client;

namespace Hexad.Releases.Tests;

/// <summary>
/// Asks running servers what they offer. Hidden options and HTTP routes are not listed by a server, so its sources give the names to try.
/// </summary>
internal static class ServerOffers
{
    /// <summary>The lists, by the names of their files.</summary>
    public static Dictionary<string, Offers> Of(string program, string sources)
    {
        using var workspace = new Workspace(program);
        Endpoint primary = workspace.Start("primary", workspace.Port, "--enable-debug-command", "yes");
        Endpoint replica = workspace.Start("replica", workspace.Port + 1, "--replicaof", primary.Host, $"{primary.Port}");
        Endpoint node = workspace.Start("node", workspace.Port + 2, "--cluster-enabled", "yes");
        primary.Require("SET", "key", "value");
        if (primary.Has("BGREWRITEAOF"))
        {
            primary.Require("CONFIG", "SET", "appendonly", "yes");
            primary.AwaitLine("aof_rewrites:1", "INFO");
            primary.AwaitLine("aof_rewrite_in_progress:0", "INFO");
        }

        replica.AwaitLine("master_link_status:up", "INFO");
        return new()
        {
            ["commands.txt"] = Commands(primary),
            ["info.txt"] = InfoFields(primary, replica, node),
            ["http.txt"] = Routes(node, workspace.Port + 3, sources),
            ["options.txt"] = Options(primary, sources),
        };
    }

    /// <summary>What the first group of a pattern matches in the source files of a folder.</summary>
    public static IEnumerable<string> InSources(string folder, string pattern) =>
        Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories)
            .Where(file => !Path.GetRelativePath(folder, file).Split('/').Contains("obj"))
            .SelectMany(file => Regex.Matches(File.ReadAllText(file), pattern))
            .Select(static match => match.Groups[1].Value).Distinct().Order(StringComparer.Ordinal);

    // Every command and subcommand with its keywords.
    private static Offers Commands(Endpoint server)
    {
        var offers = new Offers();
        Add(server.Require("COMMAND", "DOCS"));
        offers.Add("debug", server.Require("DEBUG", "HELP").Elements.Skip(1)
            .Select(static line => line.Text.Split(' ')[0]).Where(static name => name.Length > 0));
        return offers;

        void Add(Reply commands)
        {
            foreach (Reply[] command in commands.Elements.Chunk(2))
            {
                offers.Add(command[0].Text, Keywords(command[1]));
                if (command[1].Find("subcommands") is { } subcommands) Add(subcommands);
            }
        }
    }

    private static IEnumerable<string> Keywords(Reply description) =>
        (description.Find("arguments")?.Elements ?? []).SelectMany(Keywords)
            .Concat(description.Find("token") is { } token ? token.Text.Split(' ') : []);

    // "set" marks the options that can be changed while the server runs.
    private static Offers Options(Endpoint server, string sources)
    {
        var offers = new Offers();
        IEnumerable<string> declared = InSources(Path.Combine(sources, "src/base/Options"), @"(?:\[Option\(|Alias = )""([^""]+)""");
        foreach (Reply[] option in server.Require(["CONFIG", "GET", "*", .. declared]).Elements.Chunk(2))
            offers.Add(option[0].Text, server.Call("CONFIG", "SET", option[0].Text, option[1].Text).IsError ? [] : ["set"]);
        return offers;
    }

    private static Offers InfoFields(Endpoint primary, Endpoint replica, Endpoint node)
    {
        var offers = new Offers();
        foreach (Endpoint server in (Endpoint[])[primary, replica, node])
        {
            foreach (string section in server.Require("INFO", "everything").Text.Split("# ", StringSplitOptions.RemoveEmptyEntries))
            {
                string title = section[..section.IndexOf('\r', StringComparison.Ordinal)];
                // These have a line for each command or error that has occurred.
                offers.Add($"INFO {title}", title is "Commandstats" or "Latencystats" or "Errorstats" ? [] : Fields(section));
            }
        }

        offers.Add("CLUSTER INFO", Fields(node.Require("CLUSTER", "INFO").Text));
        offers.Add("CLIENT INFO", primary.Require("CLIENT", "INFO").Text.Split(' ').Select(static field => field.Split('=')[0]));
        return offers;
    }

    private static IEnumerable<string> Fields(string text) =>
        Regex.Matches(text, @"^(\w+):", RegexOptions.Multiline).Select(static field => field.Groups[1].Value);

    // Every route with the type of its content, and the names of the metrics.
    private static Offers Routes(Endpoint server, int port, string sources)
    {
        var offers = new Offers();
        if (server.Require("CONFIG", "GET", "metrics-port").Elements.Count == 0) return offers;
        server.Require("CONFIG", "SET", "metrics-port", $"{port}");
        // The metric of errors exists only after one.
        server.Call("GET");
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        string web = Directory.GetDirectories(Path.Combine(sources, "src/node"), "Web", SearchOption.AllDirectories)[0];
        IEnumerable<string> assets = Directory.GetFiles(web, "*", SearchOption.AllDirectories)
            .Where(static file => Path.GetFileName(Path.GetDirectoryName(file)) == "dashboard" && Path.GetExtension(file) != ".html")
            .Select(static file => "/" + Path.GetFileName(file));
        foreach (string route in InSources(web, @"""(/[\w./-]*)""").Union(assets))
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{server.Host}:{port}{route}");
            using HttpResponseMessage response = client.Send(request);
            if (!response.IsSuccessStatusCode) continue;
            offers.Add(route, response.Content.Headers.ContentType!.MediaType!);
            using var content = new StreamReader(response.Content.ReadAsStream());
            foreach (Match metric in Regex.Matches(content.ReadToEnd(), @"^# TYPE (\S+) (\S+)", RegexOptions.Multiline))
                offers.Add($"{route} {metric.Groups[1]}", metric.Groups[2].Value);
        }

        return offers;
    }
}
