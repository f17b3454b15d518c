# `make manual` builds this site. hooks.py supplies the files and the navigation.
site_name: Ringfort
docs_dir: ../../Documentation
site_dir: ../../.build/manual
hooks: [hooks.py, licenses.py]
strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

# The site works from files, and loads nothing from elsewhere.
use_directory_urls: false
extra:
  generator: false
  polyfills: [search/from-files.js]
theme:
  name: material
  font: false
  features: [content.code.copy, navigation.footer, navigation.prune]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}

markdown_extensions:
  - pymdownx.superfences
  # Steps keep their numbers after a code block, as on GitHub.
  - sane_lists
  - toc:
      permalink: true
      # The anchors that GitHub makes.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
