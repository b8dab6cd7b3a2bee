using System;
using System.IO;
using System.Linq;
using System.Xml.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>A program outside the source tree, with a library from out/packages, runs a cluster that fails over.</summary>
[Trait("needs", "packages")]
public sealed class BuiltLibraryTests : IDisposable
{
    private static readonly string Packages = SourceTree.PathTo("out/packages");
    private readonly string _folder;

    public BuiltLibraryTests()
    {
        Assert.SkipUnless(Directory.Exists(Packages), "The packages have not been built: run \"make test-packages\"");
        _folder = Directory.CreateTempSubdirectory("hexad-libraries-").FullName;
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void An_embedded_cluster_fails_over() => Assert.Contains(
        "after the failover: kept", Run("Microsoft.NET.Sdk", "Hexad.Embedded", """
        using Hexad.Embedded;
        using StackExchange.Redis;

        await using var cluster = await HexadCluster.StartAsync(shards: 3, replicasPerShard: 1, options => options.Durable = true);
        await using (var before = await ConnectionMultiplexer.ConnectAsync(cluster.Configuration))
            await before.GetDatabase().StringSetAsync("b", "kept");
        await cluster.KillPrimaryAsync(shard: 0);
        await using var after = await ConnectionMultiplexer.ConnectAsync(cluster.Configuration);
        Console.WriteLine("after the failover: " + await after.GetDatabase().StringGetAsync("b"));
        """));

    [Fact]
    public void The_cluster_of_an_Aspire_app_host_fails_over() => Assert.Contains(
        "after the failover: kept", Run($"Aspire.AppHost.Sdk/{VersionOf("Aspire.Hosting")}", "Hexad.Hosting.Aspire", """
        using StackExchange.Redis;

        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
        var shop = builder.AddHexadCluster("shop", shards: 3, replicas: 1).WithDurability();
        await using var app = builder.Build();
        await app.StartAsync();
        await app.ResourceNotifications.WaitForResourceHealthyAsync("shop");
        string address = (await shop.Resource.ConnectionStringExpression.GetValueAsync(default))!;
        await using (var before = await ConnectionMultiplexer.ConnectAsync(address))
            await before.GetDatabase().StringSetAsync("b", "kept");

        string primary = shop.Resource.Nodes[0].Name;
        await app.ResourceCommands.ExecuteCommandAsync(primary, KnownResourceCommands.StopCommand);
        await app.ResourceNotifications.WaitForResourceAsync(primary, KnownResourceStates.TerminalStates);
        await using (var after = await ConnectionMultiplexer.ConnectAsync(address))
            Console.WriteLine("after the failover: " + await after.GetDatabase().StringGetAsync("b"));
        await app.StopAsync();
        """));

    private static string VersionOf(string package) => XDocument.Load(SourceTree.PathTo("Directory.Packages.props"))
        .Descendants("PackageVersion").Single(each => (string?)each.Attribute("Include") == package).Attribute("Version")!.Value;

    /// <summary>Builds and runs the program; returns what it prints. The key "b" is in the first shard.</summary>
    private string Run(string sdk, string package, string program)
    {
        string file = Path.GetFileNameWithoutExtension(Assert.Single(Directory.GetFiles(Packages, package + ".*.nupkg")));
        Directory.CreateDirectory(Path.Combine(_folder, "shop"));
        File.WriteAllText(Path.Combine(_folder, "shop/Program.cs"), program);
        File.WriteAllText(Path.Combine(_folder, "shop/Shop.csproj"), $"""
            <Project Sdk="{sdk}">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <RestoreAdditionalProjectSources>{Packages}</RestoreAdditionalProjectSources>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="{package}" Version="[{file[(package.Length + 1)..]}]" />
                <PackageReference Include="StackExchange.Redis" Version="{VersionOf("StackExchange.Redis")}" />
              </ItemGroup>
            </Project>
            """);
        // The user's cache may have an earlier build with the same version.
        Outcome outcome = Shell.Run(
            "env", ["-C", Path.Combine(_folder, "shop"), $"NUGET_PACKAGES={_folder}/cache", "dotnet", "run"], limitMs: 600_000);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return outcome.Output;
    }
}
