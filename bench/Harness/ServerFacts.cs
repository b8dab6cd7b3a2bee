using System.IO;
using System.Linq;

using Hexad.Client;

namespace Hexad.Bench.Harness;

/// <summary>What is measured: a server's command, its exact version, its allocator and the size of its executable.</summary>
public sealed record ServerFacts(ServerCommand Command, string Version, string Allocator, double ProgramMegabytes)
{
    /// <summary>Starts a server to ask it. Its name is that of the product.</summary>
    public static ServerFacts Of(string[] words, int core)
    {
        // A server runs in a folder of its own.
        if (words[0].Contains('/')) words = [Path.GetFullPath(words[0]), .. words[1..]];
        using ServerUnderTest server = ServerUnderTest.Start(new ServerCommand(words[0], words), core);
        using Connection connection = server.Connect();
        string[] info = connection.Call("INFO").Text.Split("\r\n");
        string product = ((string[])["Hexad", "Garnet", "Valkey", "Redis"])
            .First(name => Field($"{name.ToLowerInvariant()}_version") != "");
        string version = Field($"{product.ToLowerInvariant()}_version");
        if (product == "Hexad" && Field("redis_git_sha1").Trim('0') != "")
            version += $", commit {Field("redis_git_sha1")}{(Field("redis_git_dirty") == "1" ? "-modified" : "")}";
        return new ServerFacts(new ServerCommand(product, words), version, Field("mem_allocator"), server.ExecutableBytes() / 1e6);

        string Field(string name) => info.Select(static line => line.Split(':', 2)).FirstOrDefault(field => field[0] == name)?[1] ?? "";
    }
}
