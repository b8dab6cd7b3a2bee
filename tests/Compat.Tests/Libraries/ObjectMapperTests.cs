using System.Linq;
using System.Threading.Tasks;
using Redis.OM;
using Redis.OM.Modeling;
using Redis.OM.Searching;
using StackExchange.Redis;
using Xunit;

namespace Hexad.Compat.Tests.Libraries;

[Document(StorageType = StorageType.Json, Prefixes = ["product"])]
public sealed class Product
{
    [RedisIdField]
    public string? Id { get; set; }

    [Searchable]
    public string Name { get; set; } = "";

    [Indexed(Aggregatable = true)]
    public string Color { get; set; } = "";

    [Indexed(Sortable = true)]
    public int Price { get; set; }

    [Indexed]
    public string[] Sizes { get; set; } = [];
}

/// <summary>Redis OM .NET turns LINQ into searches and aggregations, and sends each to any node of the cluster.</summary>
[Collection("six nodes")]
public sealed class ObjectMapperTests(ClusterOfSix cluster) : IClassFixture<ClusterOfSix>
{
    [Fact]
    public async Task Redis_OM_finds_sorts_and_aggregates_objects_of_all_shards()
    {
        // This version reads only RESP2.
        ConfigurationOptions options = cluster.Options.Clone();
        options.Protocol = RedisProtocol.Resp2;
        await using ConnectionMultiplexer client = await ConnectionMultiplexer.ConnectAsync(options);
        var provider = new RedisConnectionProvider(client);
        Assert.Null(await provider.Connection.GetIndexInfoAsync(typeof(Product)));
        Assert.True(await provider.Connection.CreateIndexAsync(typeof(Product)));
        Assert.False(await provider.Connection.CreateIndexAsync(typeof(Product)));
        IRedisCollection<Product> products = provider.RedisCollection<Product>(chunkSize: 7);
        for (int i = 0; i < 30; i++)
        {
            string name = i % 3 == 0 ? "running shoes" : "summer dress", color = i % 2 == 0 ? "red" : "sky-blue";
            await products.InsertAsync(new Product { Name = name, Color = color, Price = i, Sizes = ["m", $"x{i % 10}"] });
        }

        Assert.Equal(30, (await products.ToListAsync()).DistinctBy(static product => product.Id).Count());
        var found =
            await products.Where(p => p.Name == "shoes" && p.Color == "sky-blue" && p.Price > 9).OrderBy(p => p.Price).ToListAsync();
        Assert.Equal([15, 21, 27], found.Select(static product => product.Price));
        Assert.Equal(3, await products.CountAsync(p => Enumerable.Contains(p.Sizes, "x4")));
        var sums = await provider.AggregationSet<Product>().GroupBy(row => row.RecordShell!.Color).Sum(row => row.RecordShell!.Price)
            .ToListAsync();
        Assert.Equal([210, 225], sums.Select(static row => (int)row["Price_SUM"]));
        var rows = await provider.AggregationSet<Product>(chunkSize: 4).Apply(row => row.RecordShell!.Price * 2, "twice").ToListAsync();
        Assert.Equal(870, rows.Sum(static row => (int)row["twice"]));
        Assert.True(await provider.Connection.DropIndexAsync(typeof(Product)));
    }
}
