namespace Dynamo.Layout.Tests;

public sealed class PackageTests
{
    [Fact]
    public void Each_package_for_users_has_its_own_description_and_readme() => Assert.All(
        Repository.Projects.Except(["Dynamo.Core", "Dynamo.Actors"])
            .Where(p => p == "Dynamo.Cli" || File.Exists(Repository.At($"{p}/PublicAPI.Shipped.txt"))),
        project =>
        {
            Assert.Contains("<Description>", Read($"{project}/{project}.csproj"), StringComparison.Ordinal);
            // A relative link leads nowhere in a package.
            Assert.DoesNotMatch(@"\]\((?!https://)", Read($"ops/packaging/readmes/{project}.md"));
        });

    private static string Read(string path) => File.ReadAllText(Repository.At(path));
}
