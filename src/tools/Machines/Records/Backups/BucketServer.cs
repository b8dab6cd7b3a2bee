using System;

namespace Hexad.Machines;

/// <summary>The address of a bucket does not say on which server it is. Its login does.</summary>
internal static class BucketServer
{
    public static string Of(string login)
    {
        Func<string, string?> variable = BackupTarget.OptionsOf(login).Variables!;
        string?[] urls = [variable("AWS_ENDPOINT_URL_S3"), variable("AWS_ENDPOINT_URL")];
        return Array.Find(urls, static url => !string.IsNullOrEmpty(url))?.TrimEnd('/') ?? "AWS";
    }
}
